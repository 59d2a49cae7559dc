// The directories in which a backup or a restore is built. The process is the service user by then.
import { statfsSync } from 'node:fs';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { replaceFile } from '../lib/host/files/disk.ts';
import { getOwnIdentity } from '../lib/host/identity.ts';
import { OperationalError } from '../lib/host/processes/exec.ts';
import { formatSize } from '../lib/host/size-text.ts';

const removeTree = (path: string) => rm(path, { recursive: true, force: true, maxRetries: 20 });

/** Calls `work` with an empty directory, which is removed afterwards. The caller has a lock, so an existing one is that of a killed run. */
export async function withWorkDirectory<T>(path: string, work: (path: string) => Promise<T>): Promise<T> {
  await removeTree(path);
  await mkdir(path, { recursive: true, mode: 0o700 });
  try {
    return await work(path);
  } finally {
    await removeTree(path);
  }
}

/** The same for small files, without a lock. The path is short enough for a Unix socket. */
export async function withTemporaryDirectory<T>(work: (path: string) => Promise<T>): Promise<T> {
  const path = await mkdtemp(join('/tmp', 'cfha-backup-'));
  return work(path).finally(() => removeTree(path));
}

export function writePrivateFile(file: string, text: string): void {
  replaceFile(file, text, { ...getOwnIdentity(), mode: 0o600 });
}

/** Room for the WAL of a recovery, and for a server that uses the same file system. */
const reserveBytes = 2 * 1024 ** 3;

/** Throws unless data of this size leave a reserve in the directory. A full disk would stop the running server or its archive. */
export function expectRoom(directory: string, bytes: number): void {
  const { bavail, bsize } = statfsSync(directory);
  const needed = 1.2 * bytes + reserveBytes;
  if (bavail * bsize < needed)
    throw new OperationalError(
      `${directory} has ${formatSize(bavail * bsize)} free, and the copy needs ${formatSize(needed)} with its reserve. Free space there`,
    );
}
