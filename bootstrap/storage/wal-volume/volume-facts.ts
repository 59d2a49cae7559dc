// Inspects the directory of `postgres.wal`, on a node.
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { isRootControlledPath } from '../../../lib/host/files/as-owner.ts';
import { readOrUndefined } from '../../../lib/host/files/bounded-read.ts';
import { exists, listDirectory } from '../../../lib/host/files/disk.ts';
import { measureFileSystem } from '../../../lib/node/facts/file-system.ts';
import { findFstabSource, isMountPoint, listParents } from '../../../lib/node/facts/mounts.ts';
import { isOwned, readLinkTarget, resolvePath } from '../../../lib/host/files/tree.ts';
import { listWal } from '../../../lib/node/data/wal-volume.ts';

/**
 * What can be true of the directory for the WAL. `owned`: it exists, and belongs to the service user. `linked`: pg_wal
 * of the data leads there. `used`: it has WAL that is not from an interrupted run. `unmounted`: /etc/fstab has a file
 * system for it, which is not mounted. `volatile`: it is in memory. `covering`: a mount would hide files. `exposed`:
 * another user than root can redirect a mount.
 */
export const walVolumeFactSchema = z.enum([
  'exists',
  'owned',
  'linked',
  'used',
  'unmounted',
  'volatile',
  'covering',
  'exposed',
]);
export type WalVolumeFact = z.infer<typeof walVolumeFactSchema>;

export const ownerWalFactSchema = walVolumeFactSchema.extract(['linked', 'owned', 'used']);

/** `building`: the unfinished data directory. */
export const walPlacesSchema = z.object({ volume: z.string(), building: z.string() });
type WalPlaces = z.infer<typeof walPlacesSchema>;

const listTrue = <Fact>(facts: readonly (readonly [Fact, boolean])[]): Fact[] =>
  facts.filter(([, holds]) => holds).map(([fact]) => fact);

/** Returns the facts that root reads. */
export function readWalPlaceFacts(volume: string): readonly WalVolumeFact[] {
  const above = dirname(volume);
  return listTrue<WalVolumeFact>([
    ['exists', exists(volume)],
    ['unmounted', listParents(volume).some((at) => findFstabSource(at) !== undefined && !isMountPoint(at))],
    ['volatile', ['tmpfs', 'ramfs', 'devtmpfs'].includes(readOrUndefined(() => measureFileSystem(volume))?.kind ?? '')],
    ['covering', !isMountPoint(above) && listDirectory(above).length > 0],
    ['exposed', !isRootControlledPath(above)],
  ]);
}

/** The volume may be missing, as it is while the disk is not mounted. */
function leadsTo(link: string, volume: string): boolean {
  return readOrUndefined(() => resolvePath(readLinkTarget(link)) === resolvePath(volume)) === true;
}

/** Whether the volume has the WAL of an interrupted run, which may have left the link under another name. */
export function hasUnfinishedWal({ volume, building }: WalPlaces): boolean {
  const links = listDirectory(building).filter((name) => name.startsWith('pg_wal'));
  return links.some((name) => leadsTo(join(building, name), volume)) || exists(`${volume}/cfha-filling`);
}

/** Returns the facts that the service user reads. `isWritable`: whether the volume is a directory in which that user may write. */
export function readOwnerWalFacts(
  places: WalPlaces,
  data: string,
  isWritable: boolean,
): z.infer<typeof ownerWalFactSchema>[] {
  const { volume } = places;
  const isOwn = isWritable && isOwned(volume);
  const hasWal = isOwn && listWal(volume).length > 0;
  return listTrue([
    ['linked', leadsTo(`${data}/pg_wal`, volume)],
    ['owned', isOwn],
    ['used', hasWal && !hasUnfinishedWal(places)],
  ] as const);
}
