// Decides whether a restore may put a tablespace at its original location. bootstrap/restore/places.ts predicts the
// answer.
import { statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { exists, isDirectory, listDirectory } from '../../lib/host/files/disk.ts';
import { getOwnIdentity } from '../../lib/host/identity.ts';

const listAncestors = (path: string): readonly string[] =>
  path === '/' ? [path] : [path, ...listAncestors(dirname(path))];

/**
 * Returns true if this user owns the location or its nearest existing parent, and no other data are there. A location
 * within a data directory is never free. `nodeData`: the data directory of this node, which may not exist yet.
 */
export function isFreeLocation(location: string, nodeData: string): boolean {
  const ancestors = listAncestors(location);
  if (ancestors.some((path) => path === nodeData || exists(join(path, 'PG_VERSION')))) return false;
  const nearest = ancestors.find(exists) ?? '/';
  if (!isDirectory(nearest) || statSync(nearest).uid !== getOwnIdentity().uid) return false;
  return !listDirectory(location).some((name) => name.startsWith('PG_') || name === 'cfha-next');
}
