// The node calls of `postgres.wal`. Bootstrap links only the first instance: each clone and each swap of the data keeps
// that link.
import * as z from 'zod';
import { isLink, placeLink } from '../../../lib/host/files/tree.ts';
import { withUmask } from '../../../lib/host/files/umask.ts';
import { requireUser } from '../../../lib/host/identity.ts';
import { defineNodeCall } from '../../../lib/host/node-calls/call.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { requireUnused } from '../../../lib/node/data/places.ts';
import { attachWal, measureWal, removeWal, requireWalRoom } from '../../../lib/node/data/wal-volume.ts';
import { makeUserDirectory } from '../user-directory.ts';
import { hasUnfinishedWal, walPlacesSchema } from './volume-facts.ts';

export const createWalVolumeCall = defineNodeCall({
  name: 'create-wal-volume',
  request: z.object({ volume: z.string(), user: z.string() }),
  answer: z.void(),
  run: async ({ volume, user }, { exec }) => makeUserDirectory(exec, volume, await requireUser(user, exec)),
});

/** Removes the WAL of an interrupted run, as the service user. */
export const discardFirstWalCall = defineNodeCall({
  name: 'discard-first-wal',
  request: walPlacesSchema,
  answer: z.void(),
  run: (places) => {
    if (!hasUnfinishedWal(places)) return;
    requireUnused(places.volume);
    removeWal(places.volume);
  },
});

/** Moves the WAL of the stopped instance to the volume, as the service user. */
export const attachFirstWalCall = defineNodeCall({
  name: 'attach-first-wal',
  request: walPlacesSchema,
  answer: z.void(),
  run: ({ volume, building }, { say }) => {
    const wal = `${building}/pg_wal`;
    if (isLink(wal)) throw new OperationalError(`${wal} is a link already`);
    requireWalRoom(measureWal(wal), volume);
    placeLink(`${wal}.cfha-volume`, volume);
    withUmask(0o077, () => attachWal(building, say));
  },
});
