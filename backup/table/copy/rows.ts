// Streams the rows of a table from the restored server to the live one, and compares the result. A row travels as the text of a record, in
// the database's own encoding.
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import type { Job } from '../../../lib/jobs/job.ts';
import { readCount, readText } from '../../../lib/postgres/client/row.ts';
import type { Session } from '../../../lib/postgres/client/session.ts';
import { expectReserve } from '../../work-directory.ts';
import { throttleProgress } from '../progress.ts';
import { queryRow } from '../sessions.ts';
import { stagedRows, type OwnerSession } from './as-owner.ts';
import { listLeaves, type Structure } from './source.ts';

export type Servers = { readonly job: Job; readonly source: Session; readonly live: Session };

/** `checksum` begins with the number of rows, and does not depend on their order. */
export type SourceRows = { readonly sql: string; readonly count: number; readonly checksum: string };

export class RowsDifferError extends OperationalError {}

const batchBytes = 2 * 1024 ** 2;
const leastStagedBytes = 16 * 1024 ** 2;

/** The planner would evaluate parts of the expressions in indexes and statistics, and so run the owner's functions. */
const prepareSourceSql = `update pg_class set relhasindex = false where oid in (select rel from tree);
 delete from pg_statistic_ext;
 create function pg_temp.fetch_batch(rows refcursor, out count int, out batch text) language plpgsql as $$
 declare line text; lines text[] = '{}'; bytes int8 = 0; begin
  while bytes < ${batchBytes} loop
   fetch rows into line; exit when not found;
   lines = array_append(lines, line); bytes = bytes + octet_length(line);
  end loop;
  count = cardinality(lines); batch = encode(convert_to(lines::text, getdatabaseencoding()), 'base64');
 end $$`;

const stageSql = `insert into ${stagedRows} select unnest(convert_from(decode($1, 'base64'), getdatabaseencoding())::text[])`;

function formatLinesSql(structure: Structure): string {
  const line = `row(${structure.columns.map(({ name }) => name).join(', ')})::text`;
  const selects = listLeaves(structure).map(({ sql }) => `select ${line} from only ${sql}`);
  return selects.join(' union all ') || `select '' where false`;
}

const formatChecksumSql = (lines: string): string =>
  `select concat(count(*), ' rows with the checksum ', sum(hashtextextended(line collate "C", 0))) as checksum from (${lines}) lines (line)`;

export async function measureSourceRows(source: Session, structure: Structure): Promise<SourceRows> {
  await source.query(prepareSourceSql);
  const sql = formatLinesSql(structure);
  const checksum = readText(await queryRow(source, formatChecksumSql(sql)), 'checksum', /^\d+ /);
  return { sql, checksum, count: parseInt(checksum, 10) };
}

/** `directories`: those that the live server fills. */
export type Transfer = Servers & {
  readonly owner: OwnerSession;
  readonly rows: SourceRows;
  readonly directories: readonly string[];
};

/** Fills the empty table. Throws `RowsDifferError` unless it then has exactly the original's rows. */
export async function transferRows(transfer: Transfer, shape: Structure): Promise<void> {
  const { job, source, live, owner, rows } = transfer;
  const progress = throttleProgress(job);
  await source.query(`rollback; begin; declare lines no scroll cursor for ${rows.sql}`);
  for (let done = 0, staged = await stageRows(transfer); staged > 0; staged = await stageRows(transfer)) {
    await owner.run([{ sql: formatInsertSql(shape) }]);
    await live.query(`truncate ${stagedRows}`);
    done += staged;
    progress(`  ${done} of ${rows.count} rows`);
  }
  const checksum = await owner.read(formatChecksumSql(formatLinesSql(shape)));
  if (checksum !== rows.checksum)
    throw new RowsDifferError(`the copy has ${checksum}, but the original has ${rows.checksum}`);
}

/** Each call of the owner's session keeps some locks until the commit. So one call inserts at least a hundredth of the rows. */
async function stageRows({ source, live, rows, directories }: Transfer): Promise<number> {
  let [count, bytes] = [0, 0];
  while (bytes < leastStagedBytes || count < rows.count / 100) {
    expectReserve(directories);
    const row = await queryRow(source, `select * from pg_temp.fetch_batch('lines')`);
    const [fetched, batch] = [readCount(row, 'count'), readText(row, 'batch')];
    if (fetched === 0) break;
    await live.query(stageSql, [batch]);
    [count, bytes] = [count + fetched, bytes + batch.length];
  }
  return count;
}

/** With `offset 0`, each line is parsed once, instead of once for each column. */
function formatInsertSql({ root, columns }: Structure): string {
  const names = columns.filter(({ generation }) => generation === null).map(({ name }) => name);
  return `insert into ${root.sql} ${names.length === 0 ? '' : `(${names.join(', ')})`}
 select ${names.map((name) => `(parsed).${name}`).join(', ')} from (select line::${root.sql} as parsed from ${stagedRows} offset 0) lines`;
}
