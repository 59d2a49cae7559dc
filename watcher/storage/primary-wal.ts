// Lets a standby see that the primary's WAL disk hangs, even if the primary's node cannot say so because its system
// disk hangs too. An open session reads two positions from the primary's memory. Silence proves nothing here: only a
// primary that answers can count as stalled.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../lib/host/clock.ts';
import { noticeSeconds } from '../../lib/host/storage/storage-condition.ts';
import { describeSessionFailure } from '../../lib/postgres/client/failure.ts';
import { openSession, type ConnectionTarget, type Session } from '../../lib/postgres/client/session.ts';
import { testWriteSql } from '../../lib/postgres/server/health-state.ts';
import type { WatcherContext } from '../region.ts';

const pollMs = 2000;

/**
 * The pause between two commits that prove nothing doubles up to this. The primary logs each failure, and keeps each
 * login that hangs.
 */
const maxRetryMs = 300_000;

// At a page boundary the insert position lies behind the page's header, which has at most 40 bytes.
const positionsSql = `select pg_current_wal_flush_lsn()::text as flushed,
 pg_current_wal_insert_lsn() - pg_current_wal_flush_lsn() > 40 as waits where not pg_is_in_recovery()`;

export type WalPositions = { readonly flushed: unknown; readonly waits: boolean };

/**
 * Returns a function that takes the primary's positions, and returns for how many seconds its WAL has been stalled. The
 * WAL of an open transaction may stay unflushed on a healthy disk for ever. So a stall counts only from a commit that
 * waits, and that for no standby.
 */
export function createStallTimer(
  isCommitHanging: () => Promise<boolean>,
  readClockMs = monotonicMs,
): (positions: WalPositions) => Promise<number> {
  const noticeMs = noticeSeconds * 1000;
  let stall: Stall = { flushed: undefined, dueMs: 0, pauseMs: noticeMs };
  return async ({ flushed, waits }) => {
    const nowMs = readClockMs();
    if (!waits || stall.flushed !== flushed)
      stall = { flushed: waits ? flushed : undefined, dueMs: nowMs + noticeMs, pauseMs: noticeMs };
    if (stall.provenMs !== undefined) return noticeSeconds + Math.floor((nowMs - stall.provenMs) / 1000);
    if (nowMs < stall.dueMs) return 0;
    stall = (await isCommitHanging())
      ? { ...stall, provenMs: nowMs }
      : { flushed, dueMs: nowMs + stall.pauseMs, pauseMs: Math.min(2 * stall.pauseMs, maxRetryMs) };
    return 0;
  };
}

/** `dueMs`: the time for the next commit. `provenMs`: the start of the commit that waits. */
type Stall = {
  readonly flushed: unknown;
  readonly dueMs: number;
  readonly pauseMs: number;
  readonly provenMs?: number;
};

/** Returns true only if a commit was sent and has no answer. Any other failure goes to `log`. */
export async function doesCommitWait(open: () => Promise<Session>, log: (line: string) => void): Promise<boolean> {
  let session: Session | undefined;
  try {
    session = await open();
    await session.query(testWriteSql);
  } catch (error) {
    const { message } = describeSessionFailure(error);
    if (message === 'Query read timeout') return true;
    log(`the primary has unflushed WAL, and no commit could test its disk: ${message}`);
  } finally {
    session?.end();
  }
  return false;
}

/**
 * Yields the primary's position and stall after each answer, until the server is no primary. Throws if the session
 * fails.
 */
export async function* followPrimaryWal(
  primary: ConnectionTarget,
  { signal, log }: Pick<WatcherContext, 'signal' | 'log'>,
): AsyncGenerator<{ readonly seconds: number; readonly flushed: unknown }> {
  const settings = { synchronous_commit: 'local', statement_timeout: '0' };
  const target = { ...primary, settings, application: 'cfha storage guard' };
  const measure = createStallTimer(() => doesCommitWait(() => openSession({ ...target, timeoutMs: 2000 }), log));
  const session = await openSession({ ...target, timeoutMs: 10_000 });
  try {
    for (; ; await sleep(pollMs, undefined, { signal })) {
      const [row] = await session.query(positionsSql);
      if (row === undefined) return;
      const { flushed, waits } = row;
      yield { flushed, seconds: await measure({ flushed, waits: waits === true }) };
    }
  } finally {
    session.end();
  }
}
