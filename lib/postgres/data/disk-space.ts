// Checks whether a base backup fits next to the data directory of this host. lib/node/data/clone-room.ts also checks the
// other file systems.
import { statfsSync } from 'node:fs';

/**
 * A base backup needs the size of the data times `copyGrowth`, for the WAL that is written meanwhile, and a reserve.
 */
export const copyGrowth = 1.1;
export const copyReserveBytes = 256 * 1024 * 1024;

type BaseBackupConditions = {
  /** The size of the primary's data in bytes, without its user-defined tablespaces. */
  readonly bytes: number;
  /** The free space in the parent of the data directory, in bytes. */
  readonly freeBytes: number;
  /** Why a copy cannot replace the data, if there is an obstacle. */
  readonly obstacle: string | undefined;
};

/** Returns why no base backup of the primary can be taken; undefined if there is no obstacle. */
export function findBaseBackupObstacle({ bytes, freeBytes, obstacle }: BaseBackupConditions): string | undefined {
  if (obstacle !== undefined) return obstacle;
  const needed = Math.round(bytes * copyGrowth) + copyReserveBytes;
  return freeBytes >= needed
    ? undefined
    : `${needed} bytes are needed next to the data directory, ${freeBytes} are free`;
}

/**
 * Returns the figures if the file system of a directory cannot take `bytes` more, and keep 16 MB; undefined if it can.
 */
export function findLackOfRoom(directory: string, bytes: number): string | undefined {
  const { bavail, bsize } = statfsSync(directory);
  const needed = bytes + 16 * 1024 * 1024;
  const free = bavail * bsize;
  return free >= needed ? undefined : `${needed} bytes are needed in ${directory}, ${free} are free`;
}
