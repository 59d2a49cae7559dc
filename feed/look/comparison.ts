// Prepares the sessions of a comparison, and waits for a feed.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../lib/host/clock.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Session } from '../../lib/postgres/client/session.ts';

/**
 * Session settings for a comparison. Each value has the same text on all servers, and that text is read back as it was.
 * No query uses parallel workers. A row security policy causes an error instead of hiding rows.
 */
export const comparisonSettingsSql = `set timezone = 'UTC'; set lc_monetary = 'C'; set array_nulls = on; set xmloption = content;
 set max_parallel_workers_per_gather = 0; set cursor_tuple_fraction = 1; set row_security = off`;

/** The first of the two keys of a repair's advisory lock: "cfha" in ASCII. The second key is the region's number. */
export const repairLockKey = 0x63_66_68_61;

/**
 * Takes the advisory lock that allows only one repair of a region, and holds it until the session ends. Throws
 * `OperationalError` if another session holds the lock.
 */
export async function takeRepairLock(global: Session, region: number): Promise<void> {
  const [row] = await global.query('select pg_try_advisory_lock($1, $2) as locked', [repairLockKey, region]);
  if (row?.['locked'] !== true)
    throw new OperationalError(`another cfha feed repair is running for region ${region}. Wait until it has finished`);
}

/** The sessions to a region and to the global database, with the region's number and the name of its slot. */
export type ComparedFeed = {
  readonly region: Session;
  readonly global: Session;
  readonly number: number;
  readonly slot: string;
  /** Called repeatedly during a wait for the feed. Ends the wait by throwing. */
  readonly whileWaiting?: (waitedMs: number) => Promise<void>;
};

const confirmationTimeoutMs = 600_000;
const pollIntervalMs = 100;

/**
 * Waits until the global database has confirmed everything that the region has written so far. To test that, the
 * function writes a message into the region's WAL, and waits until the slot has passed it.
 */
export async function waitForFeedCatchUp(
  { region, slot, number, whileWaiting }: Omit<ComparedFeed, 'global'>,
  limitMs = confirmationTimeoutMs,
): Promise<void> {
  const [mark] = await region.query("select pg_logical_emit_message(true, 'cfha feed', 'comparison')::text as lsn");
  const startMs = monotonicMs();
  const sql = 'select confirmed_flush_lsn >= $2::pg_lsn as done from pg_get_replication_slots() where slot_name = $1';
  while (monotonicMs() - startMs < limitMs) {
    const [row] = await region.query(sql, [slot, mark?.['lsn']]);
    if (row === undefined) throw new OperationalError(`region ${number} has no slot ${slot}: see cfha feed status`);
    if (row['done'] === true) return;
    await whileWaiting?.(monotonicMs() - startMs);
    await sleep(pollIntervalMs);
  }
  throw new OperationalError(
    `the global database has not confirmed a change of region ${number} within ${limitMs / 1000} s: see cfha feed status`,
  );
}
