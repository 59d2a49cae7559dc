// Replaces rows of the global database with a region's rows. A table lock briefly blocks the feed, which then applies
// its pending changes to the new rows.
import * as z from 'zod';
import { describeSessionFailure, readSqlState } from '../../../lib/postgres/client/failure.ts';
import type { ComparedFeed } from '../../look/comparison.ts';
import { streamRows } from '../../look/rows/cursor.ts';
import { formatTableWithoutChildren } from '../../rules/publication.ts';
import { isSearchable, type TablePair } from '../../rules/rows/table-pair.ts';
import {
  formatInsertionSql,
  formatParcelsSql,
  formatStagingSql,
  joinPiecesSql,
  listDeletions,
  storeParcelSql,
} from '../../rules/rows/transfer-sql.ts';
import { readBatch } from './batches.ts';

type Replacement = Readonly<{ pair: TablePair; batches: readonly number[] }>;

/**
 * Replaces each batch in a transaction of its own. Rows of two batches may have swapped their values in a unique
 * column, so the rejected batches are tried once more, together. Returns the error if the global table still rejects a
 * row.
 */
export async function replaceRows(
  feed: ComparedFeed,
  { pair, batches }: Replacement,
  stopping: () => boolean,
): Promise<string | undefined> {
  const rejected: number[] = [];
  for (const batch of batches) {
    if (stopping()) return undefined;
    if ((await tryReplacement(feed, { pair, batches: [batch] })) !== undefined) rejected.push(batch);
  }
  return rejected.length === 0 ? undefined : tryReplacement(feed, { pair, batches: rejected });
}

/** The SQLSTATE classes of a value that does not fit, and of a violated constraint. */
const rejectedRow = /^2[23]/;

async function tryReplacement(feed: ComparedFeed, { pair, batches }: Replacement): Promise<string | undefined> {
  const { global } = feed;
  await global.query('begin');
  try {
    // The lock blocks the apply workers of all regions. The timeouts free it if the region stops answering or this host
    // fails.
    await global.query(`set local session_replication_role = replica; set local lock_timeout = '30s';
 set local idle_in_transaction_session_timeout = '${isSearchable(pair) ? '30s' : '10min'}'; ${formatStagingSql(pair)};
 lock table ${formatTableWithoutChildren(pair.global)} in share row exclusive mode`);
    for (const batch of batches) await stageAndDelete(feed, pair, await readBatch(global, batch));
    await global.query(formatInsertionSql(pair));
    await global.query('commit');
    return undefined;
  } catch (error) {
    await global.query('rollback');
    if (!rejectedRow.test(readSqlState(error) ?? '')) throw error;
    return describeSessionFailure(error).message;
  }
}

const parcelSchema = z.object({ parcel: z.string() });

async function stageAndDelete(
  { region, global }: ComparedFeed,
  pair: TablePair,
  keys: readonly string[],
): Promise<void> {
  const parcels = streamRows(region, {
    sql: formatParcelsSql(pair),
    values: [keys],
    schema: parcelSchema,
    rowsPerFetch: 2,
  });
  for await (const { parcel } of parcels) await global.query(storeParcelSql, [parcel]);
  await global.query(joinPiecesSql);
  for (const statement of listDeletions(pair)) await global.query(statement, [keys]);
}
