// Decides whether a restore may put a tablespace at its original location.
import { statSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { exists, isDirectory, listDirectory } from '../../host/files/disk.ts';
import { getOwnIdentity } from '../../host/identity.ts';
import { defineNodeCall } from '../../host/node-calls/call.ts';
import { listParents } from '../facts/mounts.ts';
import { listTablespaceLinks, readLocation } from './places.ts';

/**
 * Returns true if this user owns the location or its nearest existing parent, and no other data are there. A location
 * within a data directory is never free. `nodeData`: the data directory of this node, which may not exist yet.
 */
export function isFreeLocation(location: string, nodeData: string): boolean {
  const ancestors = [location, ...listParents(location), '/'];
  if (ancestors.some((path) => path === nodeData || exists(join(path, 'PG_VERSION')))) return false;
  const nearest = ancestors.find(exists) ?? '/';
  if (!isDirectory(nearest) || statSync(nearest).uid !== getOwnIdentity().uid) return false;
  return !listDirectory(location).some((name) => name.startsWith('PG_') || name === 'cfha-next');
}

/**
 * Predicts for each location whether a restore into `building` will find it free. Runs as the service user. The
 * tablespaces of an interrupted run are removed before, so their places are free.
 */
export const freeLocationsCall = defineNodeCall({
  name: 'free-locations',
  request: z.object({ locations: z.array(z.string()), data: z.string(), building: z.string() }),
  answer: z.array(z.boolean()),
  run: ({ locations, data, building }) => {
    const own = isDirectory(`${building}/pg_tblspc`) ? listTablespaceLinks(building).map(readLocation) : [];
    return locations.map((one) => own.includes(one) || (one.startsWith('/') && isFreeLocation(one, data)));
  },
});
