// Creates directories next to the data directory: as root if only root can write there, otherwise as the service user.
// If root worked in a directory that the service user can change, that user could redirect root with a symbolic link.
// See docs/decisions/0019.
import { lchownSync, mkdirSync } from 'node:fs';
import { removeDirectoryTree } from '../../lib/host/files/directories.ts';
import { getOwnIdentity, type User } from '../../lib/host/identity.ts';
import { asPathOwner } from '../../lib/host/files/as-owner.ts';

/**
 * Creates a directory that belongs to the user, with mode 0700. Removes an existing file or directory of this name
 * first.
 */
export function createUserDirectory(path: string, user: User): void {
  removeDirectoryTree(path, user);
  asPathOwner(path, user, () => {
    mkdirSync(path, { mode: 0o700 });
    if (getOwnIdentity().uid === 0) lchownSync(path, user.uid, user.gid);
  });
}
