// Checks the PostgreSQL server by one persistent session, a test of the postmaster, and the state of the site's gate. Simultaneous requests
// share one check.
import { createPersistentSession, type PersistentSession } from '../lib/postgres/client/persistent-session.ts';
import { probeServer } from '../lib/postgres/server/ssl-probe.ts';
import type { SessionFailure } from '../lib/postgres/client/failure.ts';
import type { ConnectionTarget } from '../lib/postgres/client/session.ts';
import type { StatusRecord } from '../lib/pacemaker/status-record.ts';
import { cacheResult, shareRun, type TimedResult } from './shared-answer.ts';
import type { HealthFailure, HealthFinding } from './answer.ts';
import {
  selectTestWriteSql,
  readHealthState,
  healthStateSql,
  type HealthState,
} from '../lib/postgres/server/health-state.ts';

export type ServerWatch = { readonly find: () => Promise<HealthFinding>; readonly end: () => void };

export type WatchOptions = {
  readonly target: Omit<ConnectionTarget, 'timeoutMs'>;
  /** Returns true if this site's gate is open. Clients may use its primary only then. */
  readonly gate: () => Promise<boolean>;
  /** Returns the record of the region, if this host has one. */
  readonly record?: () => StatusRecord | undefined;
  /** The time limit of one request. */
  readonly limitMs: number;
  /** How long the result of a check is valid for further requests. */
  readonly freshMs: number;
  /** How long one test write proves that the primary accepts writes. */
  readonly proofMs: number;
};

/** The time after which a check that hangs is abandoned and repeated. A session to a server that was replaced may hang forever. */
const maxCheckMs = 10_000;

/** The size limit of one answer. A row for each of 100 standbys has 20 kB. */
const maxAnswerBytes = 256 * 1024;

/**
 * The settings of the session. The test write waits for no standby. The check reads default_transaction_read_only, so the session must not
 * set it.
 */
const watchSessionSettings = { synchronous_commit: 'local', default_transaction_read_only: undefined };

const getTimeMs = (): number => performance.now();

export function watchServer({ target, gate, record, limitMs, freshMs, proofMs }: WatchOptions): ServerWatch {
  const session = createPersistentSession({
    ...target,
    settings: watchSessionSettings,
    timeoutMs: maxCheckMs,
    maxBytes: maxAnswerBytes,
  });
  const asked = shareRun(createServerProbe(session, { proofMs, proofSql: selectTestWriteSql(target.user) }), getTimeMs);
  const knocked = shareRun(() => probeServer(target, maxCheckMs), getTimeMs);
  const gated = shareRun(gate, getTimeMs);
  const find = async (): Promise<HealthFinding> => {
    const [said, door, open] = await Promise.all([asked(limitMs), knocked(limitMs), valueOrUndefined(gated(limitMs))]);
    const own = { gateOpen: open !== undefined && 'value' in open && open.value, record: record?.() };
    const failure = findHang('the postmaster', door) ?? findPostmasterFailure(door) ?? findHang('the session', said);
    if (failure !== undefined) return { state: undefined, written: false, failure, ...own };
    return { ...('value' in said ? said.value : { state: undefined, written: false, failure: undefined }), ...own };
  };
  return { find: cacheResult(find, freshMs, getTimeMs), end: session.end };
}

/** Returns the value of a promise; undefined if it fails. A gate whose state cannot be read counts as closed. */
async function valueOrUndefined<T>(asking: Promise<T>): Promise<T | undefined> {
  try {
    return await asking;
  } catch {
    return undefined;
  }
}

function findHang(who: string, timed: TimedResult<unknown>): HealthFailure | undefined {
  if ('value' in timed) return undefined;
  return { code: 'HUNG', says: `${who} has not answered for ${(timed.sinceMs / 1000).toFixed(1)} s` };
}

function findPostmasterFailure(door: TimedResult<string>): HealthFailure | undefined {
  if (!('value' in door) || door.value === 'answers') return undefined;
  if (door.value === 'ETIMEDOUT') return { code: 'HUNG', says: 'the postmaster does not answer' };
  return { code: 'ABSENT', says: `no server answers (${door.value})` };
}

type ServerFinding = Omit<HealthFinding, 'gateOpen' | 'record'>;

type WriteProof = { readonly proofMs: number; readonly proofSql: string };

/** Returns a function that reads the state of the server. On a primary it also tests a write, if the last test is too old. */
function createServerProbe(
  session: PersistentSession,
  { proofMs, proofSql }: WriteProof,
): () => Promise<ServerFinding> {
  let proven = -Infinity;
  const failed = (failure: HealthFailure): ServerFinding => {
    proven = -Infinity;
    return { state: undefined, written: false, failure };
  };
  const proof = async (state: HealthState): Promise<ServerFinding> => {
    const answer = await session.ask(proofSql);
    if ('failure' in answer) return { ...failed(convertFailure(answer.failure)), state };
    proven = getTimeMs();
    return { state, written: true, failure: undefined };
  };
  return async () => {
    const answer = await session.ask(healthStateSql);
    if ('failure' in answer) return failed(convertFailure(answer.failure));
    const state = readHealthState(answer.rows[0]);
    if (state.inRecovery || !state.mayWrite) {
      proven = -Infinity;
      return { state, written: false, failure: undefined };
    }
    return getTimeMs() - proven < proofMs ? { state, written: true, failure: undefined } : proof(state);
  };
}

const failureCodes: Readonly<Record<SessionFailure['kind'], HealthFailure['code']>> = {
  absent: 'ABSENT',
  starting: 'STARTING',
  full: 'FULL',
  hung: 'HUNG',
  refused: 'REFUSED',
  insecure: 'REFUSED',
  failed: 'FAILED',
};

function convertFailure({ kind, message }: SessionFailure): HealthFailure {
  return { code: failureCodes[kind], says: message.split('\n')[0]?.slice(0, 200) ?? '' };
}
