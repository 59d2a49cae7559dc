// Reads a long answer in parts. The session's limits on time and size then apply to each part, so the number of
// relations does not matter.
import type { Row, Session } from '../../../lib/postgres/client/session.ts';

const batchRows = 2000;

/** Returns all rows of a query. After an error, the session is in a failed transaction and must be ended. */
export async function queryInBatches(
  { query }: Session,
  sql: string,
  values: readonly unknown[] = [],
): Promise<readonly Row[]> {
  await query('begin; set local cursor_tuple_fraction = 1');
  await query(`declare batches no scroll cursor for ${sql}`, values);
  const rows: Row[] = [];
  for (let count = batchRows; count === batchRows;) {
    const batch = await query(`fetch ${batchRows} from batches`);
    rows.push(...batch);
    count = batch.length;
  }
  await query('commit');
  return rows;
}
