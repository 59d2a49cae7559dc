// Checks the permissions of the password file. libpq ignores a password file that other users can read.
import type { User } from '../../lib/host/identity.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { exists, isPrivateFile } from '../../lib/host/files/disk.ts';
import type { Facts } from '../rules/facts.ts';

export function readPassfilePrivacy(file: string, user: User): Facts['passfile'] {
  return asServiceUser(user, () => {
    if (!exists(file)) return 'missing';
    return isPrivateFile(file, user.uid) ? 'private' : 'open to others';
  });
}
