// Creates and removes the work directories of backups and restores. The process already runs as the service user when it calls these
// functions.
import { statfsSync } from 'node:fs';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { replaceFile } from '../lib/host/files/disk.ts';
import { getOwnIdentity } from '../lib/host/identity.ts';
import { OperationalError } from '../lib/host/processes/exec.ts';
import { formatSize } from '../lib/host/size-text.ts';

const removeTree = (path: string) => rm(path, { recursive: true, force: true, maxRetries: 20 });

/**
 * Calls `work` with an empty directory, which is removed afterwards. An existing directory is removed first: the caller holds a lock, so
 * that directory can only be left over from a killed run.
 */
export async function withWorkDirectory<T>(path: string, work: (path: string) => Promise<T>): Promise<T> {
  await removeTree(path);
  await mkdir(path, { recursive: true, mode: 0o700 });
  try {
    return await work(path);
  } finally {
    await removeTree(path);
  }
}

/**
 * Calls `work` with a new directory in /tmp, for small files, and removes the directory afterwards. The caller needs no lock. The path is
 * short enough for a Unix socket.
 */
export async function withTemporaryDirectory<T>(work: (path: string) => Promise<T>): Promise<T> {
  const path = await mkdtemp(join('/tmp', 'cfha-backup-'));
  return work(path).finally(() => removeTree(path));
}

export function writePrivateFile(file: string, text: string): void {
  replaceFile(file, text, { ...getOwnIdentity(), mode: 0o600 });
}

/** The disk space that must remain free: for the WAL of a recovery, and for a PostgreSQL server on the same file system. */
const reserveBytes = 2 * 1024 ** 3;

/**
 * Throws unless the directory has free space for 120 % of `bytes` plus `reserveBytes`. A full disk would stop the running server or its WAL
 * archiving.
 */
export function expectFreeSpace(directory: string, bytes: number): void {
  const { bavail, bsize } = statfsSync(directory);
  const needed = 1.2 * bytes + reserveBytes;
  if (bavail * bsize < needed)
    throw new OperationalError(
      `${directory} has ${formatSize(bavail * bsize)} free, but the copy needs ${formatSize(needed)}, including a reserve. Free up space there`,
    );
}
