// Maps row IDs to regions. ManageIQ gives each region its own range of IDs, so that rows of several regions fit into one table.

/** The first ID of a region is the region's number times this factor. ManageIQ calls it `DEFAULT_RAILS_SEQUENCE_FACTOR`. */
export const idsPerRegion = 1_000_000_000_000;

/** Returns the SQL condition for rows of a region in a table with a column `id`. */
export function formatIdCondition(region: number): string {
  return `id >= ${region * idsPerRegion} and id < ${(region + 1) * idsPerRegion}`;
}

/** Returns the number of the region to which an ID belongs. */
export function findRegionOfId(id: number): number {
  return Math.floor(id / idsPerRegion);
}

export function isIdOfRegion(id: bigint, region: number): boolean {
  return id >= 0n && id / BigInt(idsPerRegion) === BigInt(region);
}
