// Stores the keys that a repair will replace in a temporary table of the global database. So the repair can count all
// deletions before the first one, whatever their number.
import type { Session } from '../../../lib/postgres/client/session.ts';
import type { Difference } from '../../rules/rows/comparison.ts';
import { isSearchable, type TablePair } from '../../rules/rows/table-pair.ts';

export const createBatchTableSql =
  'create temporary table cfha_batches (batch int generated always as identity primary key, keys text[])';

// One transaction replaces a batch, and blocks the feeds meanwhile.
const maxBatchBytes = 8_000_000;
const maxBatchRows = { searched: 1000, scanned: 10_000 };

/** Returns the numbers of the new batches. */
export async function storeBatches(
  global: Session,
  pair: TablePair,
  rows: readonly Difference[],
): Promise<readonly number[]> {
  const leastBytes = maxBatchBytes / (isSearchable(pair) ? maxBatchRows.searched : maxBatchRows.scanned);
  const batches: number[] = [];
  const keys: string[] = [];
  let bytes = 0;
  for (const row of rows) {
    keys.push(row.key);
    bytes += Math.max(row.bytes, leastBytes);
    if (bytes < maxBatchBytes && row !== rows.at(-1)) continue;
    const [stored] = await global.query('insert into pg_temp.cfha_batches (keys) values ($1) returning batch', [
      keys.splice(0),
    ]);
    batches.push(Number(stored?.['batch']));
    bytes = 0;
  }
  return batches;
}

export async function readBatch(global: Session, batch: number): Promise<readonly string[]> {
  const rows = await global.query('select unnest(keys) as key from pg_temp.cfha_batches where batch = $1', [batch]);
  return rows.map(({ key }) => String(key));
}
