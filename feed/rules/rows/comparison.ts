// Compares the rows of a region with those of the global database while both change. A change that is not replicated
// yet never counts as a difference. The region is read before and after the global database. After the first reading of
// the region, cfha waits until the feed has confirmed everything written so far. A row with the same xmin in both
// readings of the region has not changed in between. So the global database must have an identical row.

/** The rows that have one key; usually a single row. */
export type RowState = Readonly<{
  checksum: string;
  /** Changes with each write of a row: its xmin. */
  version: string;
  count: number;
  bytes: number;
  label: string;
  /** False for a row outside the region's ID range or `region_rows`. */
  isOwn: boolean;
}>;

export type RowStates = ReadonlyMap<string, RowState>;

/**
 * The rows of some keys. `before` and `after`: in the region, read before and after the rows of the global database.
 */
export type RowReadings = Readonly<{ before: RowStates; global: RowStates; after: RowStates }>;

export type Difference = Pick<RowState, 'bytes' | 'label' | 'isOwn'> &
  Readonly<{
    key: string;
    kind: 'missing in the global database' | 'not in the region' | 'different';
    /** The number of rows that the global table loses by a repair. */
    surplus: number;
  }>;

/** `changing`: differing rows that changed in the region between the two readings. These rows must be read again. */
type RowComparison = Readonly<{ differences: readonly Difference[]; changing: readonly Difference[] }>;

/** Returns the blocks whose checksums differ, including blocks that only one database has. */
export function listDifferentBlocks(
  region: ReadonlyMap<number, string>,
  global: ReadonlyMap<number, string>,
): readonly number[] {
  return [...new Set([...region.keys(), ...global.keys()])].filter((block) => region.get(block) !== global.get(block));
}

export function compareRows(keys: readonly string[], { before, global, after }: RowReadings): RowComparison {
  const different = keys
    .filter((key) => [before, after].every((region) => region.get(key)?.checksum !== global.get(key)?.checksum))
    .flatMap((key) => describeDifference(key, before.get(key), global.get(key)));
  const isUnchanged = ({ key }: Difference): boolean => before.get(key)?.version === after.get(key)?.version;
  return { differences: different.filter(isUnchanged), changing: different.filter((one) => !isUnchanged(one)) };
}

function describeDifference(key: string, region?: RowState, global?: RowState): readonly Difference[] {
  const row = region ?? global;
  if (row === undefined) return [];
  const surplus = (global?.count ?? 0) - (region?.count ?? 0);
  const { bytes, label, isOwn } = row;
  return [{ key, bytes, label, isOwn, kind: classifyDifference(surplus), surplus: Math.max(surplus, 0) }];
}

function classifyDifference(surplus: number): Difference['kind'] {
  if (surplus === 0) return 'different';
  return surplus > 0 ? 'not in the region' : 'missing in the global database';
}

/**
 * Returns the differences that both comparisons have found. One comparison can report a false difference, because it
 * reads the region, the global database, and the region again. A row that exists only between the two readings of the
 * region would appear only in the global database.
 */
export function confirmDifferences(first: readonly Difference[], second: readonly Difference[]): readonly Difference[] {
  const known = new Set(first.map((one) => `${one.key} ${one.kind}`));
  return second.filter((one) => known.has(`${one.key} ${one.kind}`));
}
