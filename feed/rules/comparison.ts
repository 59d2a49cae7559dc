// Compares the rows of a region with those of the global database while both change. A change that is not replicated yet never counts as a
// difference. The region is read before and after the global database. After the first reading of the region, cfha waits until the feed has
// confirmed everything written so far. A row with the same xmin in both readings of the region has not changed in between. So the global
// database must have an identical row.
import { quoteIdentifier } from '../../lib/postgres/sql/quoting.ts';
import { hasNumericId } from './publication.ts';
import type { Table } from './facts.ts';

/** A block is a range of this many IDs. The rows of a block are compared one by one only if the block's checksums differ. */
const idsPerBlock = 10_000;

/** Maps the number of each block to the block's row count and the sum of its row checksums. */
export type BlockChecksums = ReadonlyMap<bigint, string>;

/** Maps each ID to the row's checksum and `version`. The version is the row's xmin, and is used only for the region's rows. */
export type RowChecksums = ReadonlyMap<string, { readonly checksum: string; readonly version: string }>;

export type Difference = {
  readonly table: string;
  readonly id: string;
  readonly kind: 'missing in the global database' | 'not in the region' | 'different';
};

/** Returns the tables that can be compared, with the columns that both the region and the global database have. */
export function listComparableTables(region: readonly Table[], global: readonly Table[]): readonly Table[] {
  const others = new Map(global.map((table) => [table.name, table]));
  return region.filter(hasNumericId).flatMap((table) => {
    const other = others.get(table.name);
    if (other === undefined) return [];
    const common = Object.entries(table.columns).filter(([name]) => Object.hasOwn(other.columns, name));
    return [{ ...table, columns: Object.fromEntries(common) }];
  });
}

/** Returns the table's name for FROM, DELETE and LOCK. ONLY excludes the rows of child tables. */
export const formatTableWithoutChildren = ({ name, isParent }: Table): string =>
  `${isParent ? 'only ' : ''}public.${quoteIdentifier(name)}`;

/** Two databases may store the same text in different encodings. The bytes of a database in SQL_ASCII cannot be converted. */
const checksumEncodingSql =
  "(select case getdatabaseencoding() when 'SQL_ASCII' then 'SQL_ASCII' else 'UTF8' end::name)";

/** Returns the SQL for a row's checksum. The checksum is the same on all servers if the sessions use the same output formats and UTC. */
function formatChecksumExpression({ columns }: Table): string {
  const names = Object.keys(columns).toSorted().map(quoteIdentifier);
  const bytes = `convert_to(row(${names.join(', ')})::text, ${checksumEncodingSql})`;
  // A server in FIPS mode refuses MD5.
  return `('x' || left(encode(sha256(${bytes}), 'hex'), 16))::bit(64)::bigint`;
}

/**
 * Returns the query that selects the number and the checksum of each block of IDs. `condition`: the SQL condition that selects the region's
 * rows.
 */
export function formatBlockChecksumsSql(table: Table, condition: string): string {
  return `select (id / ${idsPerBlock})::text as block, count(*) || ' ' || sum(${formatChecksumExpression(table)}) as checksum
 from ${formatTableWithoutChildren(table)} where ${condition} group by id / ${idsPerBlock}`;
}

/** Like `formatBlockChecksumsSql`, but the checksum covers only the IDs. This query is several times faster. */
export function formatIdChecksumsSql(table: Table, condition: string): string {
  return `select (id / ${idsPerBlock})::text as block, count(*) || ' ' || sum(hashint8extended(id, 0)) as checksum
 from ${formatTableWithoutChildren(table)} where ${condition} group by id / ${idsPerBlock}`;
}

/**
 * Returns the query for `id`, `checksum` and `version` of the rows in one block. `block` may come from another server's answer, so its type
 * is `bigint`: a string would allow SQL injection.
 */
export function formatRowChecksumsSql(table: Table, condition: string, block: bigint): string {
  return `select id::text, (${formatChecksumExpression(table)})::text as checksum, xmin::text as version
 from ${formatTableWithoutChildren(table)} where (${condition}) and id >= ${block} * ${idsPerBlock}::bigint and id < (${block} + 1) * ${idsPerBlock}::bigint`;
}

/** Returns the blocks whose checksums differ, including blocks that only one database has. */
export function listDifferentBlocks(region: BlockChecksums, global: BlockChecksums): readonly bigint[] {
  return [...new Set([...region.keys(), ...global.keys()])].filter((block) => region.get(block) !== global.get(block));
}

/** The rows of one block. `before` and `after`: in the region, read before and after the rows of the global database. */
export type RowReadings = {
  readonly before: RowChecksums;
  readonly global: RowChecksums;
  readonly after: RowChecksums;
};

export type RowComparison = {
  readonly differences: readonly Difference[];
  /** The IDs of differing rows that changed in the region between the two readings. These rows must be read again. */
  readonly changing: readonly string[];
};

/** Compares the rows with the given `ids`; by default all rows. */
export function compareRows(
  table: string,
  { before, global, after }: RowReadings,
  ids?: readonly string[],
): RowComparison {
  const different = (ids ?? [...new Set([...before.keys(), ...global.keys()])]).filter((id) =>
    [before, after].every((region) => region.get(id)?.checksum !== global.get(id)?.checksum),
  );
  const isUnchanged = (id: string): boolean => before.get(id)?.version === after.get(id)?.version;
  return {
    differences: different
      .filter(isUnchanged)
      .map((id) => ({ table, id, kind: classifyDifference(before.has(id), global.has(id)) })),
    changing: different.filter((id) => !isUnchanged(id)),
  };
}

function classifyDifference(inRegion: boolean, inGlobal: boolean): Difference['kind'] {
  if (!inGlobal) return 'missing in the global database';
  return inRegion ? 'different' : 'not in the region';
}

/**
 * Returns the differences that both comparisons have found. One comparison can report a false difference, because it reads the region, the
 * global database, and the region again. A row that exists only between the two readings of the region would appear only in the global
 * database.
 */
export function confirmDifferences(first: readonly Difference[], second: readonly Difference[]): readonly Difference[] {
  const known = new Set(first.map((one) => `${one.id} ${one.kind}`));
  return second.filter((one) => known.has(`${one.id} ${one.kind}`));
}
