// Formats the statements by which a repair copies rows. A row travels as the text of a record, which the input
// functions of the global columns read, as in logical replication. The text is cut into pieces, so that no row is too
// large for cfha's memory.
import { quoteIdentifier } from '../../../lib/postgres/sql/quoting.ts';
import { formatTableName } from '../publication.ts';
import { formatBytes, formatKey, formatRecord, formatRowsWithKeys } from './checksum-sql.ts';
import type { TablePair } from './table-pair.ts';

const pieceBytes = 2_000_000;

const formatColumns = (names: readonly string[]): string => names.map(quoteIdentifier).join(', ');

/**
 * Selects the region's own rows with the keys $1. Each `parcel` is a JSON array of pieces, which have less than twice
 * `pieceBytes`.
 */
export function formatParcelsSql(pair: TablePair): string {
  return `select json_agg(json_build_object('line', line, 'start', start, 'data', encode(data, 'base64')))::text as parcel
 from (select *, sum(length(data)) over (rows unbounded preceding) as total
  from (select line, start, substr(bytes, start, ${pieceBytes}) as data
   from (select row_number() over () as line, ${formatBytes(formatRecord(pair, 'region'))} as bytes
    from ${formatRowsWithKeys(pair, 'region')} and ${pair.rows.global}) lines,
   generate_series(1, length(bytes), ${pieceBytes}) as start offset 0) pieces) counted
 group by total / ${pieceBytes}`;
}

/** Names columns by their position, so that no name of a table's column collides with `key` or `nth`. */
const listAliases = (prefix: string, columns: readonly string[]): readonly string[] =>
  columns.map((_, at) => `${prefix}${at}`);

/** Selects `key`, its `nth` occurrence, and the columns. */
function formatNumberedRows(pair: TablePair, columns: readonly string[], source: string): string {
  const key = formatKey(pair, 'global');
  return `select ${[key, `row_number() over (partition by ${key})`, ...columns.map(quoteIdentifier)].join(', ')} from ${source}`;
}

/** Creates the temporary tables of one transaction. `cfha_former` saves the unpublished columns of the deleted rows. */
export function formatStagingSql(pair: TablePair): string {
  const table = formatTableName(pair.name);
  return `create temporary table cfha_pieces (line bigint, start int, data text) on commit drop;
 create temporary table cfha_staged on commit drop as select ${formatColumns(pair.columns)} from ${table} with no data;
 create temporary table cfha_former (${['key', 'nth', ...listAliases('kept', pair.unpublished)].join(', ')}) on commit drop
  as ${formatNumberedRows(pair, pair.unpublished, table)} with no data`;
}

export const storeParcelSql =
  'insert into pg_temp.cfha_pieces select * from json_populate_recordset(null::pg_temp.cfha_pieces, $1::json)';

export const joinPiecesSql = `with pieces as (delete from pg_temp.cfha_pieces returning *)
 insert into pg_temp.cfha_staged select (whole).* from (
  select convert_from(string_agg(decode(data, 'base64'), '' order by start), 'UTF8')::pg_temp.cfha_staged as whole
  from pieces group by line offset 0) lines`;

/** Deletes the region's rows with the keys $1 in the global table. */
export function listDeletions(pair: TablePair): readonly string[] {
  const rows = formatRowsWithKeys(pair, 'global');
  const saving = `insert into pg_temp.cfha_former ${formatNumberedRows(pair, pair.unpublished, rows)}`;
  return [...(pair.unpublished.length === 0 ? [] : [saving]), `delete from ${rows}`];
}

/**
 * Inserts the staged rows, except any that the region has sent beyond its own. New rows get the defaults of the
 * unpublished columns.
 */
export function formatInsertionSql(pair: TablePair): string {
  const { name, columns, unpublished, rows } = pair;
  const insert = (names: readonly string[]): string =>
    `insert into ${formatTableName(name)} (${formatColumns(names)}) overriding system value`;
  const own = `pg_temp.cfha_staged as ${quoteIdentifier(name)} where ${rows.global}`;
  if (unpublished.length === 0) return `${insert(columns)} select * from ${own}`;
  const sent = listAliases('sent', columns).join(', ');
  const staged = `(${formatNumberedRows(pair, columns, own)}) staged (key, nth, ${sent})`;
  return `${insert([...columns, ...unpublished])} select ${sent}, ${listAliases('kept', unpublished).join(', ')}
  from ${staged} join pg_temp.cfha_former using (key, nth);
 ${insert(columns)} select ${sent} from ${staged} left join pg_temp.cfha_former former using (key, nth) where former.nth is null`;
}
