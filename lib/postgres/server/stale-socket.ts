// Removes the Unix socket that a crashed server has left. PostgreSQL does not start if the pid in the socket's lock
// file belongs to another process of its user. With SELinux, a confined server also cannot remove the files that an
// unconfined one has left in /tmp.
import { lstatSync } from 'node:fs';
import { join } from 'node:path';
import { readTextIfSmall } from '../../host/files/bounded-read.ts';
import { deleteFile, realPath } from '../../host/files/disk.ts';
import { getOwnIdentity } from '../../host/identity.ts';
import { parsePidFile } from './pidfile.ts';

const maxLockFileBytes = 8192;

/**
 * Removes the socket in `directory` and its lock file, if that file names this data directory. Call this function as
 * the service user, and only while no server runs on these data.
 */
export function removeStaleSocket(directory: string, { data, port }: { data: string; port: number }): void {
  const socket = join(directory, `.s.PGSQL.${port}`);
  const lockFile = `${socket}.lock`;
  const lock = parsePidFile(readTextIfSmall(lockFile, maxLockFileBytes) ?? '');
  if (lock === undefined || !isOwnEntry(lockFile) || realPath(lock.dataDirectory) !== realPath(data)) return;
  for (const file of [socket, lockFile].filter(isOwnEntry)) deleteFile(file);
}

/**
 * In /tmp, any user can create a file or a link with these names. A failed removal would prevent the start of the
 * server.
 */
function isOwnEntry(path: string): boolean {
  return lstatSync(path, { throwIfNoEntry: false })?.uid === getOwnIdentity().uid;
}
