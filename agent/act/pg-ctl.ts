// Executes the steps that start and promote the server.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../lib/host/clock.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { exists } from '../../lib/host/files/disk.ts';
import { asUserArgv } from '../../lib/host/identity.ts';
import type { Argv, Result } from '../../lib/host/processes/exec.ts';
import { quoted } from '../../lib/host/processes/shell.ts';
import { describeFailedStartInLog, listTablespaceDirectories } from '../../lib/postgres/recovery/log-cause.ts';
import { switchFirstSegment } from '../../lib/postgres/server/archiver.ts';
import { promoteServerArgv, startServerArgv, type StartOptions } from '../../lib/postgres/server/ctl.ts';
import { endConflictsUntilPromoted, endSlotSyncWorker } from '../../lib/postgres/recovery/promotion-obstacles.ts';
import { waitForPromotion } from '../../lib/postgres/recovery/promotion-wait.ts';
import { killOrphans } from '../../lib/postgres/server/shutdown.ts';
import { removeStaleSocket } from '../../lib/postgres/server/stale-socket.ts';
import { timeLeftMs, type ActionContext } from '../context.ts';
import { buildServerIdentity, findOwnPostmaster, isServerAlive, readOwnPidFile } from '../look/files.ts';
import { buildRestoreCommandEnvironment, renameForeignHistoryFiles } from '../look/foreign-timelines.ts';
import { buildAgentConnectionTarget } from '../look/local-connection.ts';
import { addDiskCause, markServerLog, readServerLog } from '../look/recovery/cause.ts';
import type { RecoveryMemory } from '../look/recovery/facts.ts';
import type { Reason } from '../reasons.ts';
import { listAgentConfigSettings, needsAgentConfig } from '../rules/settings/agent-config.ts';
import type { SettingOverride } from '../steps.ts';
import { describeProgramExit, type NamedStep, type StepOutcome } from './outcome.ts';
import { buildServerEnvironment, buildServerPath, withOomProtection } from './server-environment.ts';
import { buildSuperuserTarget, stopServer } from './server.ts';
import { runDirectory } from './stats-directory.ts';

/** How long a step waits. After that, the rules judge whether the recovery advances. */
const waitSeconds = { start: 5, promote: 1 } as const;

/** pg_ctl has the same exit code for a failure and for the end of its wait, and its messages may be translated. */
function hasWaitedInVain({ code }: Result, startedMs: number, seconds: number): boolean {
  return code === 1 && monotonicMs() - startedMs >= seconds * 1000;
}

/**
 * Returns the options of the postmaster as one string, which pg_ctl passes to a shell. If an option occurs twice,
 * PostgreSQL uses the last value.
 */
function buildServerOptions(step: NamedStep<'start server'>, { call }: ActionContext): string {
  const { config, pghost, start_opt: own } = call.parameters;
  const ours = [
    ...(needsAgentConfig(call) ? listAgentConfigSettings(call) : []),
    ...(step.overrides ?? []).map(({ name, value }) => `${name}=${value}`),
  ];
  return [
    needsAgentConfig(call) ? '' : `-c config_file=${quoted(config)}`,
    pghost === '' ? '' : `-h ${quoted(pghost)}`,
    own,
    ...ours.map((setting) => `-c ${quoted(setting)}`),
    ...buildRecoverySourceOptions(step),
  ]
    .filter(Boolean)
    .join(' ');
}

/** Returns options that disable streaming or restore_command for this start, regardless of the configuration files. */
function buildRecoverySourceOptions({ withoutArchive, isolated }: NamedStep<'start server'>): readonly string[] {
  return [
    ...(isolated === true ? ['-c primary_conninfo='] : []),
    ...(isolated === true || withoutArchive === true ? ['-c restore_command='] : []),
  ];
}

/**
 * Starts PostgreSQL with pg_ctl. Before that, removes the sockets and renames the timeline history files that would
 * prevent the start. A server that has come up since the last look is left to the next one.
 */
export async function startServer(
  step: NamedStep<'start server'>,
  context: ActionContext,
  memory: RecoveryMemory,
): Promise<StepOutcome> {
  if (isServerAlive(context)) return {};
  const options = buildStartOptions(step, context);
  const renamed = await renameForeignHistoryFiles(context);
  const env = step.askingPrimary === true ? await buildRestoreCommandEnvironment(context) : {};
  removeStaleSockets(context);
  memory.logMark = markServerLog(context);
  const startedMs = monotonicMs();
  const result = await runInServerEnvironment(context, startServerArgv(options), env);
  memory.order = { to: 'start', isDone: result.code === 0 };
  if (result.code !== 0 && !hasWaitedInVain(result, startedMs, options.seconds))
    return { failed: await findStartFailure(context, memory, { message: describeProgramExit(result), options }) };
  if (renamed !== undefined) return { remark: { code: 'FOREIGN_HISTORY', what: renamed, hasStarted: true } };
  return step.overrides === undefined ? {} : { remark: buildOverrideWarning(step.overrides) };
}

/** The packages of EL and PGDG have a second socket in /tmp. */
function removeStaleSockets(context: ActionContext): void {
  const { socketdir, pgdata: data, pgport: port } = context.call.parameters;
  for (const directory of [socketdir, runDirectory, '/tmp'].filter(Boolean))
    asServiceUser(context.user, () => removeStaleSocket(directory, { data, port }));
}

function buildStartOptions(step: NamedStep<'start server'>, context: ActionContext): StartOptions {
  const p = context.call.parameters;
  return {
    pgctl: p.pgctl,
    data: p.pgdata,
    logfile: p.logfile,
    ctlOptions: p.ctl_opt,
    serverOptions: buildServerOptions(step, context),
    seconds: Math.max(1, Math.min(waitSeconds.start, Math.floor(timeLeftMs(context) / 8000))),
    wait: step.unattended !== true,
  };
}

/**
 * `message`: the caller's description of the failure, such as pg_ctl's error. `options`: set if the server has ended at
 * once.
 */
type FailedStart = { readonly message: string; readonly options?: StartOptions };

/**
 * Returns why the server ended during or after its start. The function also renames timeline history files that do not
 * fit the data, so that the next start can succeed.
 */
export async function findStartFailure(
  context: ActionContext,
  { logMark }: RecoveryMemory,
  { message, options }: FailedStart,
): Promise<Reason> {
  const hasEnded = await waitForServerEnd(context);
  const what = hasEnded ? await renameForeignHistoryFiles(context) : undefined;
  if (what !== undefined) return { code: 'FOREIGN_HISTORY', what, hasStarted: false };
  const logged = readServerLog(context, logMark);
  const lines =
    logged.length === 0 && hasEnded && options !== undefined ? await repeatStartForOutput(options, context) : logged;
  const directory = asServiceUser(context.user, () => listTablespaceDirectories(lines).find((one) => !exists(one)));
  if (directory !== undefined) return { code: 'TABLESPACE_MISSING', directory, user: context.call.parameters.pgdba };
  const log = addDiskCause(describeFailedStartInLog(lines), context);
  return { code: 'SERVER_FAILED', at: 'start', cause: log === '' ? message : `${log} (${message})` };
}

/**
 * Repeats a start that has logged nothing, and returns the server's output. An early error, such as a wrong setting,
 * goes only to the parameter logfile, which is /dev/null by default. If the server runs this time, it is stopped,
 * because its output has no reader.
 */
async function repeatStartForOutput(options: StartOptions, context: ActionContext): Promise<readonly string[]> {
  const ctlOptions = `${options.ctlOptions} --silent`;
  const { stdout } = await runInServerEnvironment(
    context,
    startServerArgv({ ...options, ctlOptions, logfile: undefined }),
  );
  await stopServer({ do: 'stop server', fastSeconds: options.seconds }, context);
  return stdout.split('\n').filter(Boolean);
}

const maxExitWaitMs = 3000;

/**
 * Waits briefly until all processes of the server have ended, and returns true if they have. The log is complete only
 * then, because PostgreSQL's logger writes the postmaster's last error after the postmaster's exit.
 */
async function waitForServerEnd(context: ActionContext): Promise<boolean> {
  const end = monotonicMs() + Math.min(maxExitWaitMs, timeLeftMs(context) / 2);
  while (isServerAlive(context) && monotonicMs() < end) await sleep(50);
  return !isServerAlive(context) && killOrphans(buildServerIdentity(context), timeLeftMs(context) / 2);
}

function buildOverrideWarning(overrides: readonly SettingOverride[]): Reason {
  return {
    code: 'SETTINGS_OVERRULED',
    place: overrides.map(({ name, instead }) => `${name}: ${instead}`).join(', '),
    settings: 'each of these',
    effect: "That is not urgent: the server is started with the agent's values on its command line",
  };
}

/** Runs `pg_ctl promote`, and waits briefly for the promotion. Meanwhile ends the sessions that block WAL replay. */
export async function promoteServer(
  step: NamedStep<'promote server' | 'continue promotion'>,
  context: ActionContext,
  memory: RecoveryMemory,
): Promise<StepOutcome> {
  const { pgctl, pgdata } = context.call.parameters;
  const result = await runInServerEnvironment(context, promoteServerArgv({ pgctl, data: pgdata }));
  memory.order = { to: 'promote', isDone: false };
  if (result.code !== 0) return judgeRefusedPromotion(step, result, context);
  if (step.do === 'continue promotion') endSlotSyncWorker(findOwnPostmaster(context, readOwnPidFile(context)));
  const { result: isPromoted, ended } = await endConflictsUntilPromoted(
    buildSuperuserTarget(context),
    watchPromotion(context),
  );
  memory.order = { to: 'promote', isDone: step.do === 'promote server' && isPromoted };
  const remark: StepOutcome = ended > 0 ? { remark: { code: 'SESSIONS_ENDED', count: ended } } : {};
  return memory.order.isDone ? { ...remark, ...(await archiveFirstSegment(context)) } : remark;
}

/** Returns true as soon as the server is a primary. If the server does not answer, the next snapshot has the cause. */
async function watchPromotion(context: ActionContext): Promise<boolean> {
  const timeoutMs = waitSeconds.promote * 1000;
  const seen = await waitForPromotion({ ...buildAgentConnectionTarget(context, readOwnPidFile(context)), timeoutMs });
  if ('isPromoted' in seen) return seen.isPromoted;
  await sleep(unansweredPauseMs);
  return false;
}

/** Keeps the agent from repeating its request without a pause. */
const unansweredPauseMs = 200;

/**
 * If the server has ended, the next snapshot has the cause. A repeated request is also refused if the promotion has
 * just succeeded.
 */
async function judgeRefusedPromotion(
  step: NamedStep<'promote server' | 'continue promotion'>,
  result: Result,
  context: ActionContext,
): Promise<StepOutcome> {
  const reason: Reason = {
    code: 'STEP_FAILED',
    step: step.do,
    message: addDiskCause(describeProgramExit(result), context),
  };
  if (step.do === 'promote server') return (await waitForServerEnd(context)) ? {} : { failed: reason };
  await sleep(Math.min(waitSeconds.promote * 1000, timeLeftMs(context)));
  return { remark: reason };
}

/** A failure is only a warning, because archive_timeout or further writes end the segment later. */
export async function archiveFirstSegment(context: ActionContext): Promise<StepOutcome> {
  const message = await switchFirstSegment(buildSuperuserTarget(context));
  return message === undefined ? {} : { remark: { code: 'STEP_FAILED', step: 'switch WAL segment', message } };
}

/**
 * Runs a program as the service user with all groups of that user, because the server's TLS key may be readable only by
 * a group.
 */
async function runInServerEnvironment(
  context: ActionContext,
  argv: Argv,
  more: Readonly<Record<string, string>> = {},
): Promise<Result> {
  const p = context.call.parameters;
  const agentEnvironment = context.environment?.() ?? {};
  const server = { port: p.pgport, home: context.user.home, libraries: p.pglibs };
  const env = { ...buildServerEnvironment(agentEnvironment, server), ...more };
  const own = asUserArgv(context.user, ['env', `PATH=${buildServerPath(agentEnvironment)}`, ...argv]);
  return context.exec({ argv: withOomProtection(own), env, cwd: p.pgdata, timeoutMs: timeLeftMs(context) });
}
