// Compares the rows of a region with those of the global database while both change. A change that is still on its way is never taken for a
// difference: the region is read before and after the global database, and between the first two the feed confirms everything written so far.
// So a row whose version is the same in both readings of the region must be the same in the global database.
import { quoteIdentifier } from '../../lib/postgres/sql/quoting.ts';
import { hasNumericId } from './publication.ts';
import type { Table } from './facts.ts';

/** IDs per block. The checksums of a block decide whether its rows are read one by one. */
const idsPerBlock = 10_000;

/** The number of rows and the sum of their checksums, by the number of the block. */
export type Blocks = ReadonlyMap<bigint, string>;

/** Rows by ID: the checksum, and in the region the transaction that wrote the row. */
export type Rows = ReadonlyMap<string, { readonly checksum: string; readonly version: string }>;

export type Difference = {
  readonly table: string;
  readonly id: string;
  readonly kind: 'missing in the global database' | 'not in the region' | 'different';
};

/** Returns the tables that can be compared, with the columns that both sides have. */
export function listComparableTables(region: readonly Table[], global: readonly Table[]): readonly Table[] {
  const others = new Map(global.map((table) => [table.name, table]));
  return region.filter(hasNumericId).flatMap((table) => {
    const other = others.get(table.name);
    if (other === undefined) return [];
    const common = Object.entries(table.columns).filter(([name]) => name in other.columns);
    return [{ ...table, columns: Object.fromEntries(common) }];
  });
}

/** Returns the table for FROM, DELETE and LOCK, without the rows of tables that inherit from it. */
export const formatOwnRows = ({ name, isParent }: Table): string =>
  `${isParent ? 'only ' : ''}public.${quoteIdentifier(name)}`;

/** The checksum of a row, the same on all servers. The session needs fixed forms of output, and the time zone UTC. */
function formatChecksum({ columns }: Table): string {
  const names = Object.keys(columns).toSorted().map(quoteIdentifier);
  return `('x' || left(md5(row(${names.join(', ')})::text), 16))::bit(64)::bigint`;
}

/** Selects the columns `block` and `checksum`. `condition`: the rows of the region. */
export function formatBlocksSql(table: Table, condition: string): string {
  return `select (id / ${idsPerBlock})::text as block, count(*) || ' ' || sum(${formatChecksum(table)}) as checksum
 from ${formatOwnRows(table)} where ${condition} group by id / ${idsPerBlock}`;
}

/** Selects the same columns with a checksum of the IDs alone, which is several times faster. */
export function formatIdBlocksSql(table: Table, condition: string): string {
  return `select (id / ${idsPerBlock})::text as block, count(*) || ' ' || sum(hashint8extended(id, 0)) as checksum
 from ${formatOwnRows(table)} where ${condition} group by id / ${idsPerBlock}`;
}

/**
 * Selects the columns `id`, `checksum` and `version` of the rows of one block. A block is a number, never a text: each server gets the blocks
 * of the other one.
 */
export function formatRowsSql(table: Table, condition: string, block: bigint): string {
  return `select id::text, (${formatChecksum(table)})::text as checksum, xmin::text as version
 from ${formatOwnRows(table)} where (${condition}) and id >= ${block} * ${idsPerBlock}::bigint and id < (${block} + 1) * ${idsPerBlock}::bigint`;
}

/** Returns the blocks that differ, also those that only one side has. */
export function listDifferentBlocks(region: Blocks, global: Blocks): readonly bigint[] {
  return [...new Set([...region.keys(), ...global.keys()])].filter((block) => region.get(block) !== global.get(block));
}

export type RowReadings = { readonly before: Rows; readonly global: Rows; readonly after: Rows };

export type RowComparison = {
  readonly differences: readonly Difference[];
  /** The IDs of rows that differ and have changed meanwhile, so that they have to be read again. */
  readonly changing: readonly string[];
};

/** Compares the rows with these IDs; by default all. */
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
      .map((id) => ({ table, id, kind: describeKind(before.has(id), global.has(id)) })),
    changing: different.filter((id) => !isUnchanged(id)),
  };
}

function describeKind(inRegion: boolean, inGlobal: boolean): Difference['kind'] {
  if (!inGlobal) return 'missing in the global database';
  return inRegion ? 'different' : 'not in the region';
}

/** Returns the differences that a second comparison has confirmed. A row may have been inserted and deleted between two readings. */
export function confirmDifferences(first: readonly Difference[], second: readonly Difference[]): readonly Difference[] {
  const known = new Set(first.map((one) => `${one.id} ${one.kind}`));
  return second.filter((one) => known.has(`${one.id} ${one.kind}`));
}
