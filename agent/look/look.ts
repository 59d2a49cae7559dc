// Takes a snapshot (a look): reads the facts about the server and the cluster from which the agent decides. This file
// decides only which queries are needed, and their order.
import { statfsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs, timeOfDayMs } from '../../lib/host/clock.ts';
import { listDirectory } from '../../lib/host/files/disk.ts';
import { OperationalError, type Result } from '../../lib/host/processes/exec.ts';
import { execAs } from '../../lib/host/identity.ts';
import type { Process } from '../../lib/host/processes/processes.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { parseCibadminOutput, type Cib } from '../../lib/pacemaker/cib/sections.ts';
import { buildCluster, queryCibArgv, type Cluster } from '../../lib/pacemaker/cib/state.ts';
import { lacksWalSenders, listOrphans } from '../../lib/postgres/server/children.ts';
import { controlDataArgv, findShutdownCheckpoint, wasShutDownCleanly } from '../../lib/postgres/data/controldata.ts';
import { isKeptOut, type SessionFailure } from '../../lib/postgres/client/failure.ts';
import {
  serverStatusSql,
  serverStatusWithSlotsSql,
  readServerStatus,
  type ServerStatus,
} from '../../lib/postgres/server/queries.ts';
import { query, type QueryResult, type ConnectionTarget } from '../../lib/postgres/client/session.ts';
import type { SlotBundle } from '../../lib/postgres/slots/bundle.ts';
import { readSummarizerFiles } from '../../lib/postgres/summarizer/pause.ts';
import { findNewestWalTimeline } from '../../lib/postgres/wal/wal-files.ts';
import { parameters as declared } from '../../meta/parameters.ts';
import { addAddressFacts } from '../address/facts.ts';
import { selectQueries } from './required-queries.ts';
import { buildServerIdentity, findOwnPostmaster, readServerFiles, type ServerFiles } from './files.ts';
import { calculateControlDataTimeoutMs } from './control-file.ts';
import { addRejoinFacts, readRejoinFacts } from './rejoin-facts.ts';
import { addConfiguredSettings } from './settings.ts';
import { areIncludesLoaded } from './configuration/includes.ts';
import { addRecoveryFacts, type RecoveryMemory } from './recovery/facts.ts';
import { addLocalWalFacts } from './local-wal.ts';
import { queryPeerDataStatus, mergeWithCachedCib } from './peer-records.ts';
import { catchUpTestMs, needsCatchUpTest } from '../rules/sync/catch-up.ts';
import { isSlotSyncEnabled } from '../rules/sync/logical-wait.ts';
import { needsFreshMembership, needsPeerRecords } from '../rules/sync/record-proof.ts';
import { timeLeftMs, type ActionContext } from '../context.ts';
import { buildAgentConnectionTarget } from './local-connection.ts';
import { getServerStatus, type SlotFetch, type StatusQueryResult, type Snapshot } from '../snapshot.ts';
import { checkForLostSocket } from '../../lib/postgres/client/lost-socket.ts';

/**
 * The copy of the CIB that the agent caches during one action. The action reads the CIB once, and applies its own
 * attribute writes to this cache. An action that waits for other nodes or for quorum resets `isClusterRead`, and then
 * reads the CIB again.
 */
export type ActionCache = RecoveryMemory & {
  cluster: Cluster | undefined;
  /** The CIB as it was last read. */
  cib?: Cib;
  clusterFailure: string | undefined;
  isClusterRead: boolean;
  slotFetch?: SlotFetch;
  /** The slots that wait for the step `install slots`, and their node. */
  fetchedSlots?: { readonly from: string; readonly bundle: SlotBundle };
  /**
   * The time when the last step ended, in ms of the monotonic clock. Before the first step: the time when the action
   * started.
   */
  lastStepMs: number;
};

/** Reads the free space of pg_wal if a standby has logical slots without a consumer, which can fill the disk. */
function readWalDiskSpace({ call, user }: ActionContext, seen: Snapshot): Pick<Snapshot, 'walDisk'> {
  const answer = getServerStatus(seen);
  if (answer?.inRecovery !== true || answer.strayLogicalSlots.length === 0) return {};
  try {
    const { bavail, blocks, bsize } = asServiceUser(user, () => statfsSync(`${call.parameters.pgdata}/pg_wal`));
    return { walDisk: { freeBytes: bavail * bsize, bytes: blocks * bsize } };
  } catch {
    return {}; // without a known size the agent drops no slot
  }
}

/** Reads the server's files, its status and the CIB, as far as this action needs them. */
export async function takeSnapshot(context: ActionContext, cache: ActionCache): Promise<Snapshot> {
  const files = readServerFiles(context);
  const { pidFile, passfile: _, ...facts } = files;
  const postmaster = findOwnPostmaster(context, pidFile);
  const hasOrphans = postmaster === undefined && listOrphans(buildServerIdentity(context)).length > 0;
  const { control, ...shutdown } = postmaster === undefined ? await readShutdownFacts(context) : {};
  const session = await queryServerAndCluster(context, cache, { files, alive: postmaster !== undefined });
  const seen: Snapshot = {
    postmaster: postmaster && { pid: postmaster.pid, status: pidFile?.status },
    ...(hasOrphans ? { hasOrphans } : {}),
    session,
    ...shutdown,
    ...facts,
    ...(await inspectLoadedIncludes(context, files, session)),
    ...inspectWalSenders(session, postmaster),
    cluster: cache.cluster,
    clusterFailure: cache.clusterFailure,
    ...(cache.slotFetch && { slotFetch: cache.slotFetch }),
    nowMs: timeOfDayMs(),
    remainingMs: Math.max(0, calculateWaitDeadline(context, cache) - monotonicMs()),
    ...(await readRejoinFacts(context, postmaster !== undefined)),
  };
  const snapshot = addRecoveryFacts({ ...seen, ...readWalDiskSpace(context, seen) }, postmaster, {
    context,
    memory: cache,
  });
  const tested = await addLaterSenders(context, snapshot, files);
  const found = await addConfiguredSettings(context, await addOnDemandFacts(context, tested), control);
  if (needsFreshMembership(context.action, { snapshot: found, call: context.call })) cache.isClusterRead = false;
  return addAddressFacts(found, cache.cib, context);
}

async function inspectLoadedIncludes(
  context: ActionContext,
  { lostIncludes, pidFile, passfile }: ServerFiles,
  session: StatusQueryResult | undefined,
): Promise<Pick<Snapshot, 'areIncludesLoaded'>> {
  if (lostIncludes === undefined || session === undefined || !('answer' in session)) return {};
  const target = buildAgentConnectionTarget(context, pidFile, passfile);
  return { areIncludesLoaded: await areIncludesLoaded(lostIncludes, context.call, target) };
}

async function addLaterSenders(context: ActionContext, snapshot: Snapshot, files: ServerFiles): Promise<Snapshot> {
  if (!needsCatchUpTest(context.action, { snapshot, call: context.call })) return snapshot;
  await sleep(catchUpTestMs);
  const session = await queryServer(context, files, () => undefined);
  return { ...snapshot, laterSenders: getServerStatus({ ...snapshot, session })?.senders };
}

/** Looks for WAL senders among the processes of a server that has refused the agent. */
function inspectWalSenders(
  session: StatusQueryResult | undefined,
  postmaster: Process | undefined,
): Pick<Snapshot, 'sendsNoWal'> {
  const isRefused = session !== undefined && 'failure' in session && isKeptOut(session.failure);
  return isRefused && postmaster !== undefined ? { sendsNoWal: lacksWalSenders(postmaster) } : {};
}

/**
 * Returns the time until which the action may wait for a change. In the background job that rewinds or clones this
 * node, the time limit restarts after each step, because a base backup may take hours.
 */
export function calculateWaitDeadline(
  { deadline, maxWaitMs }: ActionContext,
  { lastStepMs }: Pick<ActionCache, 'lastStepMs'>,
): number {
  return maxWaitMs === undefined ? deadline : lastStepMs + maxWaitMs;
}

/** Adds to the snapshot of a monitor the files that decide whether the WAL summarizer may run. */
function addSummarizerFiles(snapshot: Snapshot, { action, call, user }: ActionContext): Snapshot {
  const isTended = action === 'monitor' && !call.probe && call.parameters.rep_mode !== 'none';
  return isTended && getServerStatus(snapshot)?.summarizer !== undefined
    ? { ...snapshot, summarizerFiles: readSummarizerFiles({ data: call.parameters.pgdata, user }) }
    : snapshot;
}

/** Adds the facts that only some decisions need. The snapshot `first` determines which further facts are needed. */
async function addOnDemandFacts(context: ActionContext, first: Snapshot): Promise<Snapshot> {
  const snapshot = addSummarizerFiles(addLocalWalFacts(context, first), context);
  if (needsPeerRecords(context.action, snapshot, context.call))
    return { ...snapshot, peerRecords: await queryPeerDataStatus(context, snapshot, timeLeftMs(context)) };
  return addRejoinFacts(context, snapshot);
}

/** Queries the server and the CIB in parallel. The function parses the CIB while the server runs its query. */
async function queryServerAndCluster(
  context: ActionContext,
  cache: ActionCache,
  server: { files: ServerFiles; alive: boolean },
): Promise<StatusQueryResult | undefined> {
  const needed = selectQueries(context.action, context.call);
  let queryStarted = (): void => undefined;
  const serverQueryStarted = new Promise<void>((resolve) => (queryStarted = resolve));
  const session =
    needed.session && server.alive
      ? queryServer(context, server.files, queryStarted).finally(() => queryStarted())
      : undefined;
  if (session === undefined) queryStarted();
  const cluster =
    needed.cluster && !cache.isClusterRead ? refreshCachedCib(context, cache, serverQueryStarted) : undefined;
  await Promise.allSettled([cluster, session]);
  await cluster;
  return session;
}

async function queryServer(
  context: ActionContext,
  files: ServerFiles,
  queryStarted: () => void,
): Promise<StatusQueryResult> {
  // The server would refuse the login, and log that.
  if (files.pidFile?.status === 'starting')
    return { failure: { kind: 'starting', message: 'the database system is starting up' } };
  const at = buildAgentConnectionTarget(context, files.pidFile, files.passfile);
  const [first] = await query(at, (rows) => {
    if (rows.length > 0) return undefined;
    queryStarted();
    return isSlotSyncEnabled(context.call) ? serverStatusWithSlotsSql : serverStatusSql;
  });
  const result = parseServerAnswer(first);
  if ('failure' in result) return { failure: await checkForLostSocket(result.failure, at, files.pidFile) };
  const answer = addNewestTimeline(result.answer, context);
  const extra = selectMonitorSql(context);
  if (extra === undefined || (answer.inRecovery && !extra.always)) return { answer };
  return runMonitorSql(extra.sql, { ...at, settings: 'of the server' }, answer);
}

/**
 * Parses the server's reply to the status query. An unreadable row counts as a failure of the server, not as a bug of
 * the agent.
 */
function parseServerAnswer(first: QueryResult | undefined): { answer: ServerStatus } | { failure: SessionFailure } {
  if (first === undefined) return { failure: { kind: 'failed', message: 'no answer' } };
  if ('failure' in first) return first;
  try {
    return { answer: readServerStatus(first.rows[0]) };
  } catch (error) {
    if (error instanceof OperationalError) return { failure: { kind: 'failed', message: error.message } };
    throw error;
  }
}

/**
 * Runs monitor_sql in a session of its own with the server's settings, as the pgsql agent does with psql. Adds its
 * error to `answer`. A refused login is no result of the statement, and is returned as the failure of the session.
 */
async function runMonitorSql(sql: string, at: ConnectionTarget, answer: ServerStatus): Promise<StatusQueryResult> {
  const statements = [sql];
  const [result] = await query(at, () => statements.shift());
  if (result === undefined || 'rows' in result) return { answer };
  const wasSent = statements.length === 0;
  return !wasSent && isKeptOut(result.failure) ? result : { answer, monitorSqlFailure: result.failure.message };
}

/**
 * For a standby without a WAL receiver, raises the timeline in the server's status to the newest timeline in pg_wal.
 * PostgreSQL reports the timeline of the last received WAL only while a WAL receiver runs.
 */
function addNewestTimeline(answer: ServerStatus, context: ActionContext): ServerStatus {
  if (!answer.inRecovery || answer.walReceiver) return answer;
  const names = asServiceUser(context.user, () => listDirectory(`${context.call.parameters.pgdata}/pg_wal`));
  const newest = findNewestWalTimeline(names) ?? 0;
  return { ...answer, timeline: Math.max(answer.timeline, newest) };
}

/**
 * Returns the statement in monitor_sql if the agent must run that statement. The default statement is never run,
 * because the agent's status query already shows that the server answers. Like the pgsql agent, this agent does not run
 * monitor_sql on a standby of a promotable clone. `always` is true in all other cases: the statement then runs on a
 * standby too.
 */
function selectMonitorSql({
  action,
  call,
}: ActionContext): { readonly sql: string; readonly always: boolean } | undefined {
  const sql = call.parameters.monitor_sql;
  const needed =
    ['monitor', 'start', 'promote'].includes(action) && sql !== declared.monitor_sql.default && sql.trim() !== '';
  return needed ? { sql, always: !call.promotable } : undefined;
}

type ShutdownFacts = Pick<Snapshot, 'cleanShutdown' | 'shutdownAt'> & { readonly control?: Result };

/**
 * Reads from pg_control whether the server was shut down cleanly. Only a demotion with demote_to=standby needs this
 * fact.
 */
async function readShutdownFacts({
  action,
  call: { parameters: p },
  user,
  exec,
  deadline,
}: ActionContext): Promise<ShutdownFacts> {
  if (action !== 'demote' || p.demote_to !== 'standby') return {};
  const timeoutMs = calculateControlDataTimeoutMs({ deadline });
  const result = await execAs(user, exec)({ argv: controlDataArgv(p.pgctl, p.pgdata), timeoutMs });
  try {
    return { cleanShutdown: wasShutDownCleanly(result), shutdownAt: findShutdownCheckpoint(result), control: result };
  } catch (error) {
    if (error instanceof OperationalError) return { cleanShutdown: false }; // the demoted server then stays stopped
    throw error;
  }
}

function queryCib(context: Pick<ActionContext, 'exec' | 'deadline'>): Promise<Result> {
  return context.exec({ argv: queryCibArgv, timeoutMs: calculateCibTimeoutMs(context) });
}

function calculateCibTimeoutMs(context: Pick<ActionContext, 'deadline'>): number {
  return Math.max(500, Math.min(10_000, timeLeftMs(context) / 2));
}

/**
 * Returns the CIB that the agent's start script (meta/launcher.ts) has prefetched. Queries the CIB if the script's
 * query is missing or has failed.
 */
async function readPrefetchedOrCurrentCib(context: ActionContext): Promise<Result> {
  return (await context.prefetched?.read(calculateCibTimeoutMs(context))) ?? queryCib(context);
}

async function refreshCachedCib(
  context: ActionContext,
  cache: ActionCache,
  serverQueryStarted: Promise<void>,
): Promise<void> {
  cache.isClusterRead = true;
  const first = cache.cluster === undefined && cache.clusterFailure === undefined;
  const result = first ? await readPrefetchedOrCurrentCib(context) : await queryCib(context);
  await serverQueryStarted;
  try {
    cache.cib = parseCibadminOutput(result);
    cache.cluster = mergeWithCachedCib(cache.cluster, buildCluster(cache.cib, context.call.resource), context);
    cache.clusterFailure = undefined;
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    cache.clusterFailure = error.message;
  }
}
