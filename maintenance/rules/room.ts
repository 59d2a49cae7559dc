// Decides whether the file systems have room for a task. A full disk fails the clients' writes, and a full disk of the
// WAL stops the server.
import { formatSize } from '../../lib/units/size.ts';

/** A directory in which a task will write `bytes`. */
export type Demand = { readonly path: string; readonly bytes: number };

export type FileSystemSpace = { readonly device: number; readonly freeBytes: number; readonly totalBytes: number };

/** A task leaves a tenth of each file system to the clients, but not more than this. */
const maxReserveBytes = 2 * 1024 ** 3;

/** Returns which file system is too full; undefined if all have room. The demands on one file system add up. */
export function findLackOfRoom(demands: readonly (Demand & FileSystemSpace)[]): string | undefined {
  for (const { path, device, freeBytes, totalBytes } of demands) {
    const bytes = demands.reduce((sum, one) => sum + (one.device === device ? one.bytes : 0), 0);
    const reserve = Math.min(maxReserveBytes, totalBytes / 10);
    const need = bytes > 0 ? `${formatSize(bytes)} and a reserve of` : 'a reserve of';
    if (freeBytes < bytes + reserve)
      return `${path} has ${formatSize(freeBytes)} free, but the task needs ${need} ${formatSize(reserve)}. Free up space there`;
  }
  return undefined;
}
