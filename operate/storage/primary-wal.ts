// Lets a standby see that the primary's WAL disk hangs, even if the primary's node cannot say so because its system disk hangs too. An open
// session reads two positions from the primary's memory. Silence proves nothing here: only a primary that answers can count as stalled.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../lib/host/clock.ts';
import { openSession, query, type ConnectionTarget } from '../../lib/postgres/client/session.ts';
import { testWriteSql } from '../../lib/postgres/server/health-state.ts';
import { noticeSeconds } from './rules.ts';

const pollMs = 2000;

/** PostgreSQL flushes all WAL within this time even without a commit: its background writer logs the running transactions every 15 s. */
const unaidedFlushSeconds = 30;

// At a page boundary the insert position lies behind the page's header, which has at most 40 bytes.
const positionsSql = `select pg_current_wal_flush_lsn()::text as flushed,
 pg_current_wal_insert_lsn() - pg_current_wal_flush_lsn() > 40 as waits where not pg_is_in_recovery()`;

export type WalPositions = { readonly flushed: unknown; readonly waits: boolean };

/**
 * Returns a function that takes the primary's positions, and returns for how many seconds its WAL has been stalled. The WAL of an open
 * transaction may stay unflushed on a healthy disk. So a short stall counts only if a commit hangs too: `isCommitHanging` runs once for each
 * position, and its commit waits for no standby.
 */
export function createStallTimer(
  isCommitHanging: () => Promise<boolean>,
  readClockMs = monotonicMs,
): (positions: WalPositions) => Promise<number> {
  let stall: { readonly flushed: unknown; readonly sinceMs: number; isProven?: boolean } = {
    flushed: undefined,
    sinceMs: 0,
  };
  return async ({ flushed, waits }) => {
    if (!waits || stall.flushed !== flushed) stall = { flushed: waits ? flushed : undefined, sinceMs: readClockMs() };
    const seconds = Math.floor((readClockMs() - stall.sinceMs) / 1000);
    if (stall.isProven === true || seconds >= unaidedFlushSeconds) return seconds;
    if (seconds >= noticeSeconds) stall.isProven ??= await isCommitHanging();
    return 0;
  };
}

/** Yields the primary's position and stall after each answer, until the server is no primary. Throws if the session fails. */
export async function* followPrimaryWal(
  primary: ConnectionTarget,
  signal: AbortSignal,
): AsyncGenerator<{ readonly seconds: number; readonly flushed: unknown }> {
  const settings = { synchronous_commit: 'local', statement_timeout: '0' };
  const target = { ...primary, settings, application: 'cfha storage guard' };
  const measure = createStallTimer(async () => {
    const [answer] = await query({ ...target, timeoutMs: 2000 }, (rows) => [testWriteSql][rows.length]);
    return answer !== undefined && 'failure' in answer && answer.failure.kind === 'hung';
  });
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
