// Checks whether a base backup can replace the data of this host: disk space, tablespaces, separate file systems.

/** Returns the space that a base backup needs, in bytes: the data, the WAL that is written meanwhile, and a reserve. */
function calculateRequiredBytes(bytes: number): number {
  return Math.round(bytes * 1.1) + 256 * 1024 * 1024;
}

type BaseBackupConditions = {
  /** The size of the primary's data in bytes. */
  readonly bytes: number;
  readonly tablespaces?: readonly string[];
  /** The free space in the parent of the data directory, in bytes. */
  readonly freeBytes: number;
  /** Why a rename cannot replace the data directory, if there is an obstacle. */
  readonly obstacle: string | undefined;
};

/** Returns why no base backup of the primary can be taken; undefined if there is no obstacle. */
export function findBaseBackupObstacle({
  bytes,
  tablespaces = [],
  freeBytes,
  obstacle,
}: BaseBackupConditions): string | undefined {
  if (tablespaces.length > 0)
    return `the primary has tablespaces (${tablespaces.join(', ')}), and an administrator must decide where this host stores them`;
  if (obstacle !== undefined) return obstacle;
  return freeBytes >= calculateRequiredBytes(bytes)
    ? undefined
    : `${calculateRequiredBytes(bytes)} bytes are needed next to the data directory, ${freeBytes} are free`;
}
