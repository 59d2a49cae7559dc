// Stops a copy before it fills a file system, which the source may be using too.
import { listPaths } from '../../../lib/host/files/directories.ts';
import { isDirectory } from '../../../lib/host/files/disk.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { getErrorCode } from '../../../lib/host/system-error.ts';
import { measureFileSystem } from '../../../lib/node/facts/file-system.ts';

function requireRoom(data: string): void {
  const full = [data, ...listPaths(`${data}/pg_tblspc`)]
    .filter(isDirectory)
    .map(measureFileSystem)
    .find(({ freeBytes, bytes }) => freeBytes < Math.min(512 * 2 ** 20, bytes / 20));
  if (full === undefined) return;
  throw new OperationalError(
    `the copy was stopped, because ${full.mountPoint} is almost full. Enlarge that volume, then run the same command again`,
  );
}

/**
 * Calls `fill`, which writes into a data directory and its tablespaces. Its signal is aborted when one of their file
 * systems has less than 512 MB and less than a twentieth free, and when `outer` is.
 */
export async function withRoom<T>(
  data: string,
  fill: (signal: AbortSignal) => Promise<T>,
  outer?: AbortSignal,
): Promise<T> {
  const stop = new AbortController();
  const timer = setInterval(() => {
    try {
      requireRoom(data);
    } catch (error) {
      // The copy may remove a directory between two system calls.
      if (getErrorCode(error) !== 'ENOENT') stop.abort(error);
    }
  }, 500);
  try {
    return await fill(outer === undefined ? stop.signal : AbortSignal.any([stop.signal, outer]));
  } finally {
    clearInterval(timer);
  }
}
