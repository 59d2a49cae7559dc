// Opens the files that an administrator brings along: a tar file, its companions, or a file of pg_dump. Their content may
// be hostile, so only the service user reads it.
import { fstatSync } from 'node:fs';
import { getSystemErrorMessage } from 'node:util';
import { isRootControlledPath } from '../../../lib/host/files/as-owner.ts';
import { openForReading } from '../../../lib/host/files/open-file.ts';
import { continueAs, getOwnIdentity } from '../../../lib/host/identity.ts';
import { OperationalError, type Exec } from '../../../lib/host/processes/exec.ts';
import { quoted } from '../../../lib/host/processes/shell.ts';

/** `open` returns the handle of a regular file of root or the service user, and throws `OperationalError` otherwise. */
export type SourceFile = Readonly<{ path: string; open: () => number }>;

/** Root opens the file at once if no other user can change its path. Any other file is opened on demand. */
export function reserveSourceFile(path: string, user: string): SourceFile {
  const early = isRootControlledPath(path) ? attemptOpen(path, user) : undefined;
  const open = (): number => {
    const handle = early ?? attemptOpen(path, user);
    if (typeof handle === 'string') throw new OperationalError(handle);
    const found = fstatSync(handle);
    if (!found.isFile()) throw new OperationalError(`${path} is not a regular file`);
    if (found.uid === 0 || found.uid === getOwnIdentity().uid) return handle;
    const word = /^[\w@%+=:,./-]+$/.test(path) ? path : quoted(path);
    throw new OperationalError(
      `${path} belongs to uid ${found.uid}, neither to root nor to ${user}. If it is the right file, run chown root ${word}`,
    );
  };
  return { path, open };
}

/** Returns the handle, or the reason. */
function attemptOpen(path: string, user: string): number | string {
  try {
    return openForReading(path);
  } catch (error) {
    const { code, errno } = error as NodeJS.ErrnoException;
    if (errno === undefined) throw error;
    if (code !== 'EACCES' && code !== 'EPERM')
      return `${path}: ${getSystemErrorMessage(errno).replace(/^./, (first) => first.toUpperCase())}`;
    return `${user} cannot read ${path}. Users other than root can write to its directory, so the file is opened as ${user}. Move the file to a directory that only root can write to`;
  }
}

/** Returns the handle of a file. This process then has only the rights of `user`, for the rest of its life. */
export async function openAndContinueAs(path: string, user: string, exec: Exec): Promise<number> {
  const file = reserveSourceFile(path, user);
  await continueAs(user, exec);
  return file.open();
}
