// A user below root for tests of what root does in that user's directories; the present user, where the tests are not
// root's.
import { chmodSync, chownSync, mkdtempSync } from 'node:fs';
import { userInfo } from 'node:os';
import type { User } from '../../lib/host/identity.ts';

export const isRoot = process.geteuid?.() === 0;

const { username: name, uid, gid, homedir: home } = userInfo();

/** A user without files: `nobody` for root, otherwise the present user. */
export const serviceUser: User = isRoot
  ? { name: 'nobody', uid: 65534, gid: 65534, home: '/nonexistent' }
  : { name, uid, gid, home };

/** Makes a directory of the service user's below one that root alone can write. */
export function makeServicePlace(): string {
  const place = mkdtempSync(isRoot ? '/run/cfha-test-' : '/tmp/cfha-test-');
  chmodSync(place, 0o755);
  if (isRoot) chownSync(place, serviceUser.uid, serviceUser.gid);
  return place;
}

/** Makes a directory that root alone can write, or the present user. */
export function makeRootPlace(): string {
  const place = mkdtempSync(isRoot ? '/run/cfha-test-' : '/tmp/cfha-test-');
  chmodSync(place, 0o755);
  return place;
}
