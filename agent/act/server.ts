// Executes the steps that stop or change the running PostgreSQL server.
import { deleteFile } from '../../lib/host/files/disk.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import {
  isServerProcess,
  listChildren,
  readCommandLine,
  sendSignal,
  type Process,
} from '../../lib/host/processes/processes.ts';
import { query, type ConnectionTarget } from '../../lib/postgres/client/session.ts';
import { isSessionTitle } from '../../lib/postgres/server/children.ts';
import { killOrphans, shutDown } from '../../lib/postgres/server/shutdown.ts';
import {
  endArchiver,
  endExternalReceivers,
  findExternalReceivers,
  killArchiveCommands,
} from '../look/shutdown-blockers.ts';
import { readOwnPidFile, findOwnPostmaster, buildServerIdentity } from '../look/files.ts';
import { findServerPassword, buildAgentConnectionTarget } from '../look/local-connection.ts';
import { timeLeftMs, type ActionContext } from '../context.ts';
import { type StepOutcome, type NamedStep } from './outcome.ts';
import { describeStep } from '../steps.ts';

export async function stopServer(step: NamedStep<'stop server'>, context: ActionContext): Promise<StepOutcome> {
  const postmaster = findOwnPostmaster(context, readOwnPidFile(context));
  if (postmaster === undefined) return killOwnOrphans(context);
  // The shutdown escalates from fast to immediate to SIGKILL. SIGKILL comes 4 s before the deadline, and the immediate
  // shutdown at least 2 s before SIGKILL, if the time allows.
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

export async function killOwnOrphans(context: ActionContext): Promise<StepOutcome> {
  return (await killOrphans(buildServerIdentity(context), timeLeftMs(context)))
    ? {}
    : { failed: { code: 'DEADLINE', step: 'kill orphans', seconds: context.call.timeoutMs / 1000 } };
}

/**
 * Removes postmaster.pid after the server has ended. Errors are ignored: PostgreSQL ignores the file if no process has
 * its pid.
 */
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
 * How long a shutdown waits for WAL receivers outside the cluster, in ms. The wait is short, because clients cannot
 * write during a demotion, and a healthy standby receives the last WAL within a second.
 */
const receiverWaitMs = 5000;
/** A logical consumer may confirm only once a minute. Its slot keeps what it has not confirmed. */
const logicalConsumerWaitMs = 500;
const archiverWaitMs = 10_000;

/**
 * A fast shutdown waits until all WAL is sent and archived. Returns callbacks, each with a delay in ms, that end the
 * archiver and the connections of WAL receivers outside the cluster. Each call adds the names of the ended processes to
 * `ended`.
 */
async function buildShutdownBlockerTimers(
  postmaster: Process,
  ended: Set<string>,
  { context, fastMs }: { context: ActionContext; fastMs: number },
) {
  if (fastMs === 0) return [];
  const receivers = await findExternalReceivers(postmaster, buildSuperuserTarget(context), context.call);
  // The signal is repeated, because a blocked WAL sender ends only at the second signal.
  const endAfter = (waitMs: number, chosen: typeof receivers) =>
    [0, 500, 1000, 2000].map((ms) => ({
      ms: Math.min(waitMs, fastMs / 3) + ms,
      call: () => endExternalReceivers(chosen).forEach((who) => ended.add(who)),
    }));
  const logical = receivers.filter(({ isLogical }) => isLogical);
  const archiverMs = Math.min(archiverWaitMs, fastMs / 2);
  return [
    ...endAfter(logicalConsumerWaitMs, logical),
    ...endAfter(receiverWaitMs, receivers),
    { ms: archiverMs, call: () => endArchiver(postmaster).forEach((who) => ended.add(who)) },
    { ms: archiverMs + 2000, call: () => killArchiveCommands(postmaster) },
  ];
}

export function reloadServer(context: ActionContext): StepOutcome {
  const postmaster = findOwnPostmaster(context, readOwnPidFile(context));
  if (postmaster !== undefined) sendSignal(postmaster, 'SIGHUP');
  return {};
}

/** Ends the clients' sessions with the signal that pg_terminate_backend() sends. */
export function endSessions(context: ActionContext): StepOutcome {
  const postmaster = findOwnPostmaster(context, readOwnPidFile(context));
  const server = buildServerIdentity(context);
  for (const child of postmaster === undefined ? [] : listChildren(postmaster))
    if (isSessionTitle(readCommandLine(child)) && isServerProcess(child.pid, server)) sendSignal(child, 'SIGTERM');
  return {};
}

/**
 * Returns the connection parameters of the database superuser, for statements that monitor_user is not allowed to run.
 */
export function buildSuperuserTarget(context: ActionContext): ConnectionTarget {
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

type SlotStep = NamedStep<'create slot' | 'drop slot' | 'renew slot' | 'enable slot failover'>;

/** The slot names need no escaping: the rules permit only lower-case letters, digits and underscores. */
function listSlotStatements(step: SlotStep): readonly string[] {
  const slot = `pg_replication_slots where slot_name = '${step.name}'`;
  // The client takes several seconds to reconnect, so the slot is still free when the next statement drops it.
  const release = `select pg_terminate_backend(active_pid), pg_sleep(0.5) from ${slot} and active`;
  const drop = `select pg_drop_replication_slot(slot_name) from ${slot} and not active`;
  const create = (reservesWal = false): string =>
    `select pg_create_physical_replication_slot('${step.name}', ${String(reservesWal)}) where not exists (select from ${slot})`;
  switch (step.do) {
    case 'create slot':
      return [create(step.reservesWal)];
    case 'drop slot':
      return step.evenActive === true ? [release, drop] : [drop];
    case 'renew slot':
      return [drop, create()];
    case 'enable slot failover':
      return [`ALTER_REPLICATION_SLOT "${step.name}" (FAILOVER true)`];
  }
}

/** ALTER_REPLICATION_SLOT waits if a consumer has just taken the slot. */
const alterSlotMs = 1000;

/** Changes a replication slot. A failure is only a warning, and the next monitor tries again. */
export async function executeSlotStep(step: SlotStep, context: ActionContext): Promise<StepOutcome> {
  const statements = listSlotStatements(step);
  const superuser = buildSuperuserTarget(context);
  const target: ConnectionTarget =
    step.do === 'enable slot failover'
      ? { ...superuser, replication: 'database', connectMs: superuser.timeoutMs, timeoutMs: alterSlotMs }
      : superuser;
  const answers = await query(target, (rows) => statements[rows.length]);
  const failed = answers.find((answer) => 'failure' in answer);
  return failed === undefined
    ? {}
    : { remark: { code: 'STEP_FAILED', step: describeStep(step), message: failed.failure.message } };
}
