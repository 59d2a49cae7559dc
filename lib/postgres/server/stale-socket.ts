// Removes the Unix socket that a crashed server has left. PostgreSQL does not start if the pid in the socket's lock file belongs to another
// process of its user. With SELinux, a confined server also cannot remove the files that an unconfined one has left in /tmp.
import { join } from 'node:path';
import { readTextIfSmall } from '../../host/files/bounded-read.ts';
import { deleteFile, readFileOwner, realPath } from '../../host/files/disk.ts';
import { getOwnIdentity } from '../../host/identity.ts';
import { parsePidFile } from './pidfile.ts';

const maxLockFileBytes = 8192;

/**
 * Removes the socket in `directory` and its lock file, if that file names this data directory. Call this function as the service user, and
 * only while no server runs on these data.
 */
export function removeStaleSocket(directory: string, { data, port }: { data: string; port: number }): void {
  const socket = join(directory, `.s.PGSQL.${port}`);
  const lockFile = `${socket}.lock`;
  const lock = parsePidFile(readTextIfSmall(lockFile, maxLockFileBytes) ?? '');
  if (lock === undefined || readFileOwner(lockFile)?.uid !== getOwnIdentity().uid) return;
  if (realPath(lock.dataDirectory) !== realPath(data)) return;
  deleteFile(socket);
  deleteFile(lockFile);
}
