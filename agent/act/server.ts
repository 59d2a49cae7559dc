// Executes the steps that change the PostgreSQL server.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../lib/host/clock.ts';
import { exists, deleteFile } from '../../lib/host/files/disk.ts';
import type { Argv, Result } from '../../lib/host/processes/exec.ts';
import { asUserArgv } from '../../lib/host/identity.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { sendSignal, type Process } from '../../lib/host/processes/processes.ts';
import { quoted } from '../../lib/host/processes/shell.ts';
import { switchFirstSegment } from '../../lib/postgres/server/archiver.ts';
import { promoteServerArgv, startServerArgv } from '../../lib/postgres/server/ctl.ts';
import { readLastErrors, readTablespaceDirectories } from '../../lib/postgres/server/server-log.ts';
import { query, type ConnectionTarget } from '../../lib/postgres/client/session.ts';
import { shutDown } from '../../lib/postgres/server/shutdown.ts';
import { endConflictsUntilPromoted } from './replay-conflicts.ts';
import {
  endArchiver,
  endExternalReceivers,
  findExternalReceivers,
  killArchiveCommands,
} from '../look/shutdown-blockers.ts';
import { waitWhileArchiveAnswers } from './archive-wait.ts';
import { isServerAlive, readOwnPidFile, findOwnPostmaster, buildServerIdentity } from '../look/files.ts';
import { findServerPassword, buildAgentConnectionTarget } from '../look/local-connection.ts';
import { buildRestoreCommandEnvironment, renameForeignHistoryFiles } from '../look/foreign-timelines.ts';
import { timeLeftMs, type ActionContext } from '../context.ts';
import { describeProgramExit, convertExitToOutcome, type StepOutcome, type NamedStep } from './outcome.ts';
import type { Reason } from '../reasons.ts';
import { withOomProtection, buildServerEnvironment, buildServerPath } from './server-environment.ts';
import { describeStep, type SettingOverride } from '../steps.ts';

/**
 * Returns the time limit for pg_ctl. The limit ends one second before the agent's deadline, so that the agent can report the error of
 * pg_ctl.
 */
function calculatePgCtlTimeoutSeconds(context: ActionContext): number {
  return Math.max(1, Math.floor(timeLeftMs(context) / 1000) - 1);
}

/**
 * Returns the options of the postmaster as one string, which pg_ctl passes to a shell. If an option occurs twice, PostgreSQL uses the last
 * value.
 */
function buildServerOptions(step: NamedStep<'start server'>, { call }: ActionContext): string {
  const { config, pghost, start_opt: own } = call.parameters;
  const ours = (step.overrides ?? []).map(({ name, value }) => `-c ${quoted(`${name}=${value}`)}`);
  return [
    `-c config_file=${config}`,
    pghost === '' ? '' : `-h ${pghost}`,
    own,
    ...ours,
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

/** Starts PostgreSQL with pg_ctl. Before that, renames timeline history files that would prevent the start. */
export async function startServer(step: NamedStep<'start server'>, context: ActionContext): Promise<StepOutcome> {
  const p = context.call.parameters;
  const argv = startServerArgv({
    pgctl: p.pgctl,
    data: p.pgdata,
    logfile: p.logfile,
    ctlOptions: p.ctl_opt,
    serverOptions: buildServerOptions(step, context),
    seconds: calculatePgCtlTimeoutSeconds(context),
    wait: step.unattended !== true,
  });
  const renamed = await renameForeignHistoryFiles(context);
  const env = step.askingPrimary === true ? await buildRestoreCommandEnvironment(context) : {};
  const result = await waitWhileArchiveAnswers(context, 'start', runInServerEnvironment(context, argv, env));
  if (result !== undefined && result.code !== 0)
    return { failed: await findStartFailure(context, describeProgramExit(result)) };
  if (renamed !== undefined) return { remark: { code: 'HISTORY_ASIDE', what: renamed } };
  return step.overrides === undefined ? {} : { remark: buildOverrideWarning(step.overrides) };
}

/**
 * Returns why the server ended during or after its start. `message`: the caller's description of the failure, such as pg_ctl's error. The
 * result adds the last errors in the server's log. The function also renames timeline history files that do not fit the data, so that the
 * next start can succeed.
 */
export async function findStartFailure(context: ActionContext, message: string): Promise<Reason> {
  const { logfile, pgdata, pgdba: user } = context.call.parameters;
  const what = (await waitForServerEnd(context)) ? await renameForeignHistoryFiles(context) : undefined;
  if (what !== undefined) return { code: 'FOREIGN_HISTORY', what };
  // If the log reports a missing tablespace whose directory now exists, that message is from an earlier start and is ignored.
  return asServiceUser(context.user, () => {
    const directory = readTablespaceDirectories(logfile, pgdata).find((one) => !exists(one));
    return directory === undefined
      ? { code: 'SERVER_DIED', message, log: readLastErrors(logfile, pgdata) }
      : { code: 'TABLESPACE_MISSING', directory, user };
  });
}

const maxLoggerWaitMs = 3000;

/**
 * Waits briefly until all processes of the server have ended, and returns true if they have. The log is complete only then, because
 * PostgreSQL's logger writes the postmaster's last error after the postmaster's exit.
 */
async function waitForServerEnd(context: ActionContext): Promise<boolean> {
  const end = monotonicMs() + Math.min(maxLoggerWaitMs, timeLeftMs(context) / 2);
  while (isServerAlive(context) && monotonicMs() < end) await sleep(50);
  return !isServerAlive(context);
}

function buildOverrideWarning(overrides: readonly SettingOverride[]): Reason {
  return {
    code: 'SETTINGS_OVERRULED',
    settings: overrides.map(({ name, instead }) => `${name}: ${instead}`).join(', '),
  };
}

/** Runs `pg_ctl promote`, and meanwhile ends the sessions that block WAL replay. */
export async function promoteServer(context: ActionContext): Promise<StepOutcome> {
  const { pgctl, pgdata } = context.call.parameters;
  const argv = promoteServerArgv({ pgctl, data: pgdata, seconds: calculatePgCtlTimeoutSeconds(context) });
  const { result, ended } = await endConflictsUntilPromoted(
    buildSuperuserTarget(context),
    waitWhileArchiveAnswers(context, 'promote', runInServerEnvironment(context, argv)),
  );
  const remark: StepOutcome = ended > 0 ? { remark: { code: 'SESSIONS_ENDED', count: ended } } : {};
  if (result === undefined) return remark;
  const outcome =
    result.code === 0 ? await archiveFirstSegment(context) : convertExitToOutcome({ do: 'promote server' }, result);
  return { ...remark, ...outcome };
}

/** A failure is only a warning, because archive_timeout or further writes end the segment later. */
async function archiveFirstSegment(context: ActionContext): Promise<StepOutcome> {
  const message = await switchFirstSegment(buildSuperuserTarget(context));
  return message === undefined ? {} : { remark: { code: 'STEP_FAILED', step: 'switch WAL segment', message } };
}

/** Runs a program as the service user with all groups of that user, because the server's TLS key may be readable only by a group. */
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

export async function stopServer(step: NamedStep<'stop server'>, context: ActionContext): Promise<StepOutcome> {
  const postmaster = findOwnPostmaster(context, readOwnPidFile(context));
  if (postmaster === undefined) return {};
  // The shutdown escalates from fast to immediate to SIGKILL. SIGKILL comes 4 s before the deadline, and the immediate shutdown at least 2
  // s before SIGKILL, if the time allows.
  const killMs = Math.max(500, timeLeftMs(context) - 4000);
  const fastMs = Math.min(step.fastSeconds * 1000, Math.max(0, killMs - 2000));
  const ended = new Set<string>();
  const how = await shutDown(postmaster, buildServerIdentity(context), {
    fastMs,
    killMs,
    meanwhile: await buildShutdownBlockerTimers(postmaster, ended, { context, fastMs }),
  });
  if (how === 'still alive')
    return { failed: { code: 'DEADLINE', step: 'stop server, after SIGKILL', seconds: context.call.timeoutMs / 1000 } };
  removePidFile(context);
  const isExpected = how === 'fast' || (how === 'immediate' && step.fastSeconds === 0);
  if (!isExpected) return { remark: { code: 'STOP_ESCALATED', how, seconds: Math.round(fastMs / 1000) } };
  return ended.size === 0 ? {} : { remark: { code: 'STOP_RELEASED', who: [...ended].join(', ') } };
}

/** Removes postmaster.pid after the server has ended. Errors are ignored: PostgreSQL ignores the file if no process has its pid. */
function removePidFile({ call, user }: ActionContext): void {
  try {
    asServiceUser(user, () => {
      deleteFile(`${call.parameters.pgdata}/postmaster.pid`);
    });
  } catch {
    // the stop has succeeded even if the file remains
  }
}

/**
 * How long a shutdown waits for WAL receivers outside the cluster, in ms. The wait is short, because clients cannot write during a
 * demotion, and a healthy standby receives the last WAL within a second.
 */
const receiverWaitMs = 5000;
const archiverWaitMs = 10_000;

/**
 * A fast shutdown waits until all WAL is sent and archived. Returns callbacks, each with a delay in ms, that end the archiver and the
 * connections of WAL receivers outside the cluster. Each call adds the names of the ended processes to `ended`.
 */
async function buildShutdownBlockerTimers(
  postmaster: Process,
  ended: Set<string>,
  { context, fastMs }: { context: ActionContext; fastMs: number },
) {
  if (fastMs === 0) return [];
  const receivers = await findExternalReceivers(postmaster, buildSuperuserTarget(context), context.call);
  const first = Math.min(receiverWaitMs, fastMs / 3);
  const archiverMs = Math.min(archiverWaitMs, fastMs / 2);
  return [
    // The signal is repeated, because a blocked WAL sender ends only at the second signal.
    ...[0, 500, 1000, 2000].map((ms) => ({
      ms: first + ms,
      call: () => endExternalReceivers(receivers).forEach((who) => ended.add(who)),
    })),
    { ms: archiverMs, call: () => endArchiver(postmaster).forEach((who) => ended.add(who)) },
    { ms: archiverMs + 2000, call: () => killArchiveCommands(postmaster) },
  ];
}

export function reloadServer(context: ActionContext): StepOutcome {
  const postmaster = findOwnPostmaster(context, readOwnPidFile(context));
  if (postmaster !== undefined) sendSignal(postmaster, 'SIGHUP');
  return {};
}

/** Returns the connection parameters of the database superuser, for statements that monitor_user is not allowed to run. */
function buildSuperuserTarget(context: ActionContext): ConnectionTarget {
  const { pgdba } = context.call.parameters;
  return {
    ...buildAgentConnectionTarget(context, readOwnPidFile(context)),
    user: pgdba,
    password: findServerPassword(pgdba, context),
    owner: true,
  };
}

/** Runs a checkpoint for at most a third of the remaining time. Gives up after 2 s if the server does not answer. */
export async function runCheckpoint(context: ActionContext): Promise<StepOutcome> {
  const owner = buildSuperuserTarget(context);
  const [answer] = await query({ ...owner, timeoutMs: 2000 }, (rows) => (rows.length === 0 ? 'select 1' : undefined));
  if (answer === undefined || 'failure' in answer) return {};
  await query({ ...owner, timeoutMs: timeLeftMs(context) / 3 }, (rows) =>
    rows.length === 0 ? 'checkpoint' : undefined,
  );
  return {};
}

export async function resumeReplay(context: ActionContext): Promise<StepOutcome> {
  const [answer] = await query(buildSuperuserTarget(context), (rows) =>
    rows.length === 0 ? 'select pg_wal_replay_resume()' : undefined,
  );
  return answer !== undefined && 'failure' in answer
    ? { remark: { code: 'STEP_FAILED', step: 'resume replay', message: answer.failure.message } }
    : {};
}

/** The slot names need no escaping: rules/sync/slots.ts permits only lower-case letters, digits and underscores. */
const slotSql = {
  // Terminates the session that uses the slot, and waits up to 2 s for its end. The client takes several seconds to reconnect, so the slot
  // is still free when the next statement drops it.
  release: (name: string) =>
    `select pg_terminate_backend(active_pid, 2000) from pg_replication_slots where slot_name = '${name}' and active`,
  drop: (name: string) =>
    `select pg_drop_replication_slot(slot_name) from pg_replication_slots where slot_name = '${name}' and not active`,
  create: (name: string) =>
    `select pg_create_physical_replication_slot('${name}') where not exists (select from pg_replication_slots where slot_name = '${name}')`,
} as const;

const slotSqlByStep = {
  'create slot': [slotSql.create],
  'drop slot': [slotSql.drop],
  'renew slot': [slotSql.drop, slotSql.create],
} as const;

/** Creates, drops or recreates a replication slot. A failure is only a warning, and the next monitor tries again. */
export async function executeSlotStep(
  step: NamedStep<keyof typeof slotSqlByStep>,
  context: ActionContext,
): Promise<StepOutcome> {
  const first = step.do === 'drop slot' && step.evenActive === true ? [slotSql.release] : [];
  const statements = [...first, ...slotSqlByStep[step.do]].map((sql) => sql(step.name));
  const answers = await query(buildSuperuserTarget(context), (rows) => statements[rows.length]);
  const failed = answers.find((answer) => 'failure' in answer);
  return failed === undefined
    ? {}
    : { remark: { code: 'STEP_FAILED', step: describeStep(step), message: failed.failure.message } };
}
