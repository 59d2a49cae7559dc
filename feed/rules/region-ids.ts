// Maps row IDs to regions. ManageIQ gives each region its own range of IDs, so that rows of several regions fit into
// one table.

/**
 * The first ID of a region is the region's number times this factor. ManageIQ calls it `DEFAULT_RAILS_SEQUENCE_FACTOR`.
 */
export const idsPerRegion = 1_000_000_000_000;

/** The last region whose IDs all fit into a bigint. */
export const maxRegion = 9_223_371;

/** Returns the SQL condition for rows of a region in a table with a column `id`. */
export function formatIdCondition(region: number): string {
  const first = BigInt(region) * BigInt(idsPerRegion);
  return `id >= ${first} and id < ${first + BigInt(idsPerRegion)}`;
}

/** Returns the number of the region to which an ID belongs. */
export function findRegionOfId(id: bigint): number {
  return id < 0n ? -1 : Number(id / BigInt(idsPerRegion));
}
