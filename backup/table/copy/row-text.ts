// Defines the lines in which rows travel, in the database's own encoding. A small row is one line: the text of its
// record. That text would take many times the size of a large value, in cfha and in both servers. So a large row
// travels as pieces of its single values.
import { stagedLines, stagedPieces } from './as-owner.ts';
import { getType, listLeaves, type Column, type Structure } from '../catalog/source.ts';

export const pieceBytes = 256 * 1024;

/**
 * Only the stored size is known without reading a value of another type than text or bytea. This is the assumed
 * compression.
 */
const compressionRatio = 8;

export function formatRowsSql(structure: Structure): string {
  const { columns } = structure;
  const selects = listLeaves(structure).map(
    ({ sql }) => `select ${columns.map(({ name }) => name).join(', ')} from only ${sql}`,
  );
  const nothing = `select ${columns.map(({ name, form }) => `null::${form === 'bytea' ? form : 'text'} as ${name}`).join(', ')} where false`;
  return `(${selects.join(' union all ') || nothing}) stored`;
}

export function formatIsLargeSql(columns: readonly Column[]): string {
  const sizes = columns
    .filter(({ form }) => form !== 'fixed')
    .map(({ name, form }) =>
      form === 'other' ? `pg_column_size(stored.${name})::int8 * ${compressionRatio}` : `octet_length(stored.${name})`,
    );
  return `${['0::int8', ...sizes.map((size) => `coalesce(${size}, 0)`)].join(' + ')} > ${pieceBytes}`;
}

/**
 * concat() calls the type's output function. A cast could be the owner's code, and IS NULL is true for a record of
 * NULLs.
 */
const formatTextSql = ({ name, form }: Column): string =>
  form === 'text' ? `stored.${name}::text` : `case num_nulls(stored.${name}) when 0 then concat(stored.${name}) end`;

/**
 * The checksum begins with the number of rows, and depends neither on their order, nor on whether a column has become
 * text.
 */
export function formatChecksumSql(columns: readonly Column[]): string {
  const digests = columns.map((column) => {
    if (column.form === 'fixed') return `stored.${column.name}`;
    return column.form === 'bytea'
      ? `sha256(stored.${column.name})`
      : `hashtextextended(${formatTextSql(column)} collate "C", 0)`;
  });
  return `concat(count(*), ' rows with the checksum ', sum(hashtextextended(row(${digests.join(', ')})::text collate "C", 0)))`;
}

export type RowFormat = {
  /** For the restored server: returns each line, and whether it ends a row. */
  readonly formatSelect: (original: Structure) => string;
  /** For the superuser: stores the lines of the array `lines`. */
  readonly formatStaging: (lines: string) => string;
  /** For the owner: inserts the staged rows. */
  readonly formatInsert: (shape: Structure) => string;
};

export function formatInsertHead(
  { root, columns }: Structure,
  formatValue: (column: Column, n: number) => string,
): string {
  const stored = [...columns.entries()].filter(([, { generation }]) => generation === null);
  const list = stored.length === 0 ? '' : `(${stored.map(([, { name }]) => name).join(', ')})`;
  return `insert into ${root.sql} ${list} select ${stored.map(([n, column]) => formatValue(column, n)).join(', ')}`;
}

export const smallRows: RowFormat = {
  formatSelect: (original) =>
    `select row(stored.*)::text, true from ${formatRowsSql(original)} where not ${formatIsLargeSql(original.columns)}`,
  formatStaging: (lines) => `insert into ${stagedLines} select unnest(${lines}::text[])`,
  // With `offset 0`, each line is parsed once, instead of once for each column.
  formatInsert: (shape) =>
    `${formatInsertHead(shape, ({ name }) => `(parsed).${name}`)} from (select line::${shape.root.sql} as parsed from ${stagedLines} offset 0) lines`,
};

/** The number of the empty field that follows a row's last column. */
const endField = -1;

/** Both functions return a plain copy, so that a value is not decompressed again for each piece. */
const formatBytesSql = (column: Column): string =>
  column.form === 'bytea'
    ? `byteasend(stored.${column.name})`
    : `convert_to(${formatTextSql(column)}, getdatabaseencoding())`;

function formatJoinedSql(column: Column, n: number): string {
  const bytes = `(select string_agg(piece, '') from (select piece from ${stagedPieces} where (tuple, field) = (ends.tuple, ${n}) order by place) pieces)`;
  return `${column.form === 'bytea' ? bytes : `convert_from(${bytes}, getdatabaseencoding())`}::${getType(column)}`;
}

/** A NULL has no piece. The columns get numbers as names, so that none clashes with `tuple`. */
export const largeRows: RowFormat = {
  formatSelect: (original) => {
    const columns = original.columns.map((column, n) => ({ ...column, name: `c${n}` }));
    return `select concat_ws(' ', tuple, field, place, encode(substr(bytes, place, ${pieceBytes}), 'base64')), field = ${endField} from (
 select tuple, field, bytes, generate_series(1, length(bytes) + 1, ${pieceBytes}) as place
 from (select row_number() over (), * from ${formatRowsSql(original)} where ${formatIsLargeSql(original.columns)}) stored (tuple, ${columns.map(({ name }) => name).join(', ')}),
 lateral (values ${columns.map((column, n) => `(${n}, ${formatBytesSql(column)})`).join(', ')}, (${endField}, '')) fields (field, bytes)) pieces`;
  },
  formatStaging: (
    lines,
  ) => `insert into ${stagedPieces} select word[1]::int8, word[2]::int, word[3]::int, decode(word[4], 'base64')
 from (select string_to_array(unnest(${lines}::text[]), ' ') as word offset 0) lines`,
  formatInsert: (shape) =>
    `${formatInsertHead(shape, formatJoinedSql)} from ${stagedPieces} ends where field = ${endField}`,
};
