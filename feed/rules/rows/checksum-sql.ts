// Formats the queries of a comparison. Rows are matched and ordered by the bytes of their text. So collations and
// encodings may differ, and a type needs no operators. What one server has answered reaches the other only as a
// parameter.
import { getOwn } from '../../../lib/own-property.ts';
import { quoteIdentifier } from '../../../lib/postgres/sql/quoting.ts';
import { formatTableWithoutChildren, hasNumericId } from '../publication.ts';
import { findSearchType, type Side, type TablePair } from './table-pair.ts';

/** What a checksum covers. `keys` is faster, and finds only rows that one side lacks. */
export type Depth = 'keys' | 'values';

/** The bytes of a database in SQL_ASCII cannot be converted. */
const encodingSql = "(select case getdatabaseencoding() when 'SQL_ASCII' then 'SQL_ASCII' else 'UTF8' end::name)";

export const formatBytes = (text: string): string => `convert_to(${text}, ${encodingSql})`;

// A server in FIPS mode refuses MD5.
const formatDigest = (text: string): string => `encode(sha256(${formatBytes(text)}), 'hex')`;
const formatHash = (text: string): string => `('x' || left(${formatDigest(text)}, 16))::bit(64)::bigint`;

/** The types that round or respell a value on input. */
const respellingType =
  /^(numeric|real|double precision|jsonb|uuid|date|time|timestamp|interval)\b[a-z0-9(), ]*(\[\])?$/;

/** Returns a column's value as the global table stores it. */
function formatValue(pair: TablePair, side: Side, column: string): string {
  const type = getOwn(pair.global.columns, column) ?? '';
  const isRespelt = getOwn(pair[side].columns, column) !== type && respellingType.test(type);
  return `${quoteIdentifier(column)}${isRespelt ? `::text::${type}` : ''}`;
}

/**
 * The text of a record comes from each type's output function, as in logical replication. A cast of a single value may
 * differ from that.
 */
export const formatRecord = (pair: TablePair, side: Side, columns = pair.columns): string =>
  `row(${columns.map((column) => formatValue(pair, side, column)).join(', ')})::text`;

/** Returns a row's key as text: a JSON array of texts, or the row's digest in a table without a key. */
export function formatKey(pair: TablePair, side: Side): string {
  const texts = pair.key.map((column) => `format('%s', ${formatValue(pair, side, column)})`);
  const key =
    texts.length === 0 ? formatDigest(formatRecord(pair, side)) : `json_build_array(${texts.join(', ')})::text`;
  return `(${key} collate "C")`;
}

const formatRows = (pair: TablePair, side: Side): string =>
  `${formatTableWithoutChildren(pair[side])} where ${pair.rows[side]}`;

/** Returns a table and a WHERE clause for the rows whose keys are in the array $1. */
export function formatRowsWithKeys(pair: TablePair, side: Side): string {
  const indexed = pair.key.flatMap((column, at) => {
    const type = findSearchType(pair, column);
    return type === undefined ? [] : [{ stored: quoteIdentifier(column), given: `(key::json ->> ${at})::${type}` }];
  });
  const terms = [...indexed, { stored: formatKey(pair, side), given: 'key' }];
  return `${formatRows(pair, side)} and (${terms.map(({ stored }) => stored).join(', ')})
 in (select ${terms.map(({ given }) => given).join(', ')} from unnest($1::text[]) as keys (key))`;
}

/** Returns the quoted column if the key is one integer. */
function findIntegerKey(pair: TablePair): string | undefined {
  const [column, ...others] = pair.key;
  return column !== undefined && others.length === 0 && findSearchType(pair, column) === 'bigint'
    ? quoteIdentifier(column)
    : undefined;
}

/** A table of any size has at most this many blocks. */
const blockCount = 16_381;
/** Neighbours share a block, so that the new rows of a busy table make few blocks differ. */
const neighbouringIds = 1000;

function formatBlock(pair: TablePair, side: Side): string {
  const id = findIntegerKey(pair);
  return `abs(${id === undefined ? formatHash(formatKey(pair, side)) : `${id} / ${neighbouringIds}`} % ${blockCount})::int`;
}

function formatRowHash(pair: TablePair, side: Side, depth: Depth): string {
  if (depth === 'values') return formatHash(formatRecord(pair, side));
  const id = findIntegerKey(pair);
  return id === undefined ? formatHash(formatKey(pair, side)) : `hashint8extended(${id}, 0)`;
}

const checksumSql = "count(*) || ' ' || sum(hash) as checksum";

// In the queries below, OFFSET 0 makes the server hash a row before it sorts or groups.

export function formatBlockChecksumsSql(pair: TablePair, side: Side, depth: Depth): string {
  return `select block, ${checksumSql} from (select ${formatBlock(pair, side)} as block, ${formatRowHash(pair, side, depth)} as hash
 from ${formatRows(pair, side)} offset 0) hashed group by block`;
}

/** Selects `key` and `checksum` in the blocks $1, ordered by the key's bytes. */
export function formatKeyChecksumsSql(pair: TablePair, side: Side, depth: Depth): string {
  return `select min(text) as key, ${checksumSql} from (select ${formatKey(pair, side)} as text, ${formatRowHash(pair, side, depth)} as hash
 from ${formatRows(pair, side)} and ${formatBlock(pair, side)} in (select unnest($1::int[])) offset 0) hashed,
 lateral (select ${formatBytes('text')} as bytes offset 0) encoded group by bytes order by bytes`;
}

const maxLabelLength = 200;

/** Returns the text by which a report names a row. */
function formatLabel(pair: TablePair, side: Side): string {
  const key = pair.key.length === 0 ? pair.columns : pair.key;
  const value = key.length === 1 ? key.map(quoteIdentifier).join() : formatRecord(pair, side, key);
  return `left(format('%s', ${hasNumericId(pair[side]) ? 'id' : value}), ${maxLabelLength}) collate "C"`;
}

/** Selects `key` and a `RowState` for the keys $1. */
export function formatRowStatesSql(pair: TablePair, side: Side): string {
  return `select key, ${checksumSql}, count(*)::float8 as count, sum(version)::text as version, sum(bytes)::float8 as bytes,
 min(label) as label, bool_and(own) as "isOwn"
 from (select ${formatKey(pair, side)} as key, ${formatRowHash(pair, side, 'values')} as hash, xmin::text::bigint as version,
  octet_length(${formatRecord(pair, side)}) as bytes, ${formatLabel(pair, side)} as label, (${pair.rows.global}) is true as own
  from ${formatRowsWithKeys(pair, side)} offset 0) hashed group by key`;
}
