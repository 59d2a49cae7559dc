// Checks the PostgreSQL server: queries it in a persistent session, and tests whether the postmaster answers. In a pair
// of sites, the check also reads whether the site's packet filter (the gate) admits clients. Simultaneous requests
// share one check.
import { limits } from '../../lib/limits.ts';
import { createPersistentSession, type PersistentSession } from '../../lib/postgres/client/persistent-session.ts';
import { probePostmaster } from '../../lib/postgres/client/ssl-probe.ts';
import type { SessionFailure } from '../../lib/postgres/client/failure.ts';
import type { ConnectionTarget } from '../../lib/postgres/client/session.ts';
import { quoteLiteral } from '../../lib/postgres/sql/quoting.ts';
import type { StatusRecord } from '../../lib/pacemaker/status-record.ts';
import type { SiteRecord } from '../../lib/pair/site-record.ts';
import { cacheResult, shareConcurrentCalls, type TimedResult } from './shared-answer.ts';
import type { HealthFailure, HealthCheckResult } from './answer.ts';
import {
  addArchiveStall,
  archiveStallQuery,
  selectTestWriteSql,
  readHealthState,
  healthStateSql,
  type HealthState,
} from '../../lib/postgres/server/health-state.ts';

/** `find` checks the server, or returns a recent result. `end` closes the database session. */
export type ServerChecker = { readonly find: () => Promise<HealthCheckResult>; readonly end: () => void };

export type ServerCheckerOptions = {
  readonly target: Omit<ConnectionTarget, 'timeoutMs'>;
  /**
   * Returns true if this site's packet filter admits clients to PostgreSQL. Always true on a host that belongs to no
   * pair of sites.
   */
  readonly gate: () => Promise<boolean>;
  /** Returns the region's status as cfha-status.service has saved it; undefined if this host has none. */
  readonly record?: () => StatusRecord | undefined;
  /**
   * Returns the status of a pair of sites as cfha-site-status.service has saved it; undefined if this host has none.
   */
  readonly siteRecord?: () => SiteRecord | undefined;
  /** The time limit of one request, in ms. */
  readonly limitMs: number;
  /** How long the result of a check is reused for further requests, in ms. */
  readonly freshMs: number;
  /** How long the primary counts as writable after a successful test write, in ms. */
  readonly testWriteValidMs: number;
};

/**
 * The time after which a check that hangs is abandoned and repeated. Without this limit, a query could wait forever on
 * a connection to a server that no longer exists.
 */
const maxCheckMs = 10_000;

/**
 * The settings of the session that checks PostgreSQL. With synchronous_commit=local, the test write waits for no
 * standby. The session must not set default_transaction_read_only, because the check needs the server's own value of
 * that setting.
 */
const healthSessionSettings = { synchronous_commit: 'local', default_transaction_read_only: undefined };

const getMonotonicMs = (): number => performance.now();

export function createServerChecker({
  target,
  gate,
  record,
  siteRecord,
  limitMs,
  freshMs,
  testWriteValidMs,
}: ServerCheckerOptions): ServerChecker {
  const session = createPersistentSession({
    ...target,
    settings: healthSessionSettings,
    timeoutMs: maxCheckMs,
    maxBytes: limits.healthResult.max,
  });
  const querySession = shareConcurrentCalls(
    createStateAndWriteCheck(session, { testWriteValidMs, testWriteSql: selectTestWriteSql(target.user) }),
    getMonotonicMs,
  );
  const askPostmaster = shareConcurrentCalls(() => probePostmaster(target, maxCheckMs), getMonotonicMs);
  const readGate = shareConcurrentCalls(gate, getMonotonicMs);
  const readRecords = () => ({ record: record?.(), siteRecord: siteRecord?.() });
  const find = async (): Promise<HealthCheckResult> => {
    const [queried, postmaster, open] = await Promise.all([
      querySession(limitMs),
      askPostmaster(limitMs),
      valueOrUndefined(readGate(limitMs)),
    ]);
    const own = { gateOpen: open !== undefined && 'value' in open && open.value, ...readRecords() };
    const failure =
      findHang('the postmaster', postmaster) ?? findPostmasterFailure(postmaster) ?? findHang('the session', queried);
    if (failure !== undefined) return { state: undefined, written: false, failure, ...own };
    return {
      ...('value' in queried ? queried.value : { state: undefined, written: false, failure: undefined }),
      ...own,
    };
  };
  return { find: cacheResult(find, freshMs, getMonotonicMs), end: session.end };
}

/** Returns the value of a promise; undefined if the promise is rejected. */
async function valueOrUndefined<T>(promise: Promise<T>): Promise<T | undefined> {
  try {
    return await promise;
  } catch {
    return undefined;
  }
}

function findHang(who: string, timed: TimedResult<unknown>): HealthFailure | undefined {
  if ('value' in timed) return undefined;
  return { code: 'SERVER_SILENT', says: `${who} has not answered for ${(timed.sinceMs / 1000).toFixed(1)} s` };
}

function findPostmasterFailure(postmaster: TimedResult<string>): HealthFailure | undefined {
  if (!('value' in postmaster) || postmaster.value === 'answers') return undefined;
  if (postmaster.value === 'ETIMEDOUT') return { code: 'SERVER_SILENT', says: 'the postmaster does not answer' };
  return { code: 'NOT_RUNNING', says: `no server answers (${postmaster.value})` };
}

type ServerCheckResult = Omit<HealthCheckResult, 'gateOpen' | 'record' | 'siteRecord'>;

type TestWriteOptions = { readonly testWriteValidMs: number; readonly testWriteSql: string };

/**
 * Returns a function that reads the state of the server. On a primary that function also makes a test write, if the
 * last successful test write is older than `testWriteValidMs`.
 */
function createStateAndWriteCheck(
  session: PersistentSession,
  { testWriteValidMs, testWriteSql }: TestWriteOptions,
): () => Promise<ServerCheckResult> {
  let lastTestWriteMs = -Infinity;
  let hasHung = false;
  const addStall = createStallCheck(session);
  const failed = (failure: HealthFailure): ServerCheckResult => {
    lastTestWriteMs = -Infinity;
    return { state: undefined, written: false, failure };
  };
  const makeTestWrite = async (state: HealthState): Promise<ServerCheckResult> => {
    if (hasHung && (await isStillRunning(session, testWriteSql)))
      return { ...failed({ code: 'COMMIT_FAILS', says: 'an earlier test write has not completed' }), state };
    const answer = await session.ask(testWriteSql);
    hasHung = 'failure' in answer && answer.failure.kind === 'hung';
    if ('failure' in answer) return { ...failed(toHealthFailure(answer.failure)), state };
    lastTestWriteMs = getMonotonicMs();
    return { state, written: true, failure: undefined };
  };
  return async () => {
    const answer = await session.ask(healthStateSql);
    if ('failure' in answer) return failed(toHealthFailure(answer.failure));
    const state = await addStall(readHealthState(answer.rows[0]));
    if (state.inRecovery || !state.mayWrite) {
      lastTestWriteMs = -Infinity;
      return { state, written: false, failure: undefined };
    }
    return getMonotonicMs() - lastTestWriteMs < testWriteValidMs
      ? { state, written: true, failure: undefined }
      : makeTestWrite(state);
  };
}

/**
 * A commit that waits for a disk keeps its server process after the client has left. Further ones would use up the
 * connections.
 */
async function isStillRunning(session: PersistentSession, sql: string): Promise<boolean> {
  const answer = await session.ask(`select from pg_stat_activity where usename = current_user and state = 'active'
    and wait_event is distinct from 'SyncRep' and query = ${quoteLiteral(sql)}`);
  return 'failure' in answer || answer.rows.length > 0;
}

/**
 * How long the result of `archiveStallQuery` is reused, in ms. The query reads a directory that grows while the
 * archiver is stalled.
 */
const stallValidMs = 10_000;

/**
 * Returns a function that adds the archiver's stall to a state. A failed query must not take a working primary from its
 * clients.
 */
function createStallCheck(session: PersistentSession): (state: HealthState) => Promise<HealthState> {
  const ask = cacheResult(() => session.ask(archiveStallQuery), stallValidMs, getMonotonicMs);
  return async (state) => {
    const answer = state.archive.mayTestStall === true ? await ask() : undefined;
    return answer !== undefined && 'rows' in answer ? addArchiveStall(state, answer.rows[0]) : state;
  };
}

const failureCodes: Readonly<Record<SessionFailure['kind'], HealthFailure['code']>> = {
  absent: 'NOT_RUNNING',
  starting: 'STARTING',
  full: 'CONNECTIONS_FULL',
  hung: 'SERVER_SILENT',
  refused: 'REFUSED',
  insecure: 'REFUSED',
  failed: 'FAILED',
};

function toHealthFailure({ kind, message }: SessionFailure): HealthFailure {
  return { code: failureCodes[kind], says: message.split('\n')[0]?.slice(0, 200) ?? '' };
}
