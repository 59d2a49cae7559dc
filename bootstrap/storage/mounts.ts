// The disks and mounts that the region file defines for a node. The calls in this folder create them.
import { createHash } from 'node:crypto';
import type { NodeLayout } from '../../region/inventory/node-layout.ts';
import { listArchiveMounts, type Mount } from '../../region/inventory/mounts.ts';
import type { RegionSpec } from '../../region/file/schema.ts';
import type { DiskKeys } from '../../region/file/schema/storage.ts';
import type { Disk } from '../storage/block-device.ts';

export type NodeStorage = Disk & { readonly mount: Mount };

/** Returns device, file system and mount for a node's data; undefined without `storage` in the region file. */
export function deriveNodeStorage(
  { region, storage }: RegionSpec,
  { home }: NodeLayout,
  node: string,
): NodeStorage | undefined {
  if (storage === undefined) return undefined;
  const uuid = deriveUuid(`cfha storage of ${region} on ${node.toLowerCase()}`);
  return describeDisk(storage, { uuid, tag: `cfha-${region}`, at: storage.mount ?? home, options: 'defaults' });
}

/**
 * A node without its WAL disk still boots, votes and fences. `nofail` alone would let Pacemaker start before the mount.
 */
const walMountOptions = 'nofail,x-systemd.before=pacemaker.service';

/** Returns device, file system and mount for a node's WAL; undefined without `postgres.wal.storage`. */
export function deriveWalStorage({ region, postgres: { wal } }: RegionSpec, node: string): NodeStorage | undefined {
  if (wal?.storage === undefined) return undefined;
  const uuid = deriveUuid(`cfha WAL storage of ${region} on ${node.toLowerCase()}`);
  const disk = describeDisk(wal.storage, {
    uuid,
    tag: `cfha_wal-${region}`,
    at: wal.directory,
    options: walMountOptions,
  });
  return { ...disk, mount: { ...disk.mount, needsEmptyDirectory: true } };
}

function describeDisk(
  { device, filesystem, lvm }: DiskKeys,
  { uuid, tag, at, options }: Readonly<Record<'uuid' | 'tag' | 'at' | 'options', string>>,
): NodeStorage {
  return {
    device,
    filesystem,
    uuid,
    group: lvm?.group ?? '',
    volume: lvm?.volume ?? '',
    tag,
    mount: {
      at,
      from: `UUID=${uuid}`,
      type: filesystem,
      options,
      mode: '0755',
      pass: filesystem === 'ext4' ? '2' : '0',
    },
  };
}

/**
 * Returns a UUID that depends only on `text`, so that a later run recognises the file system that an earlier run has
 * created.
 */
function deriveUuid(text: string): string {
  const hex = createHash('sha256').update(text).digest('hex');
  return [hex.slice(0, 8), hex.slice(8, 12), `4${hex.slice(13, 16)}`, `8${hex.slice(17, 20)}`, hex.slice(20, 32)].join(
    '-',
  );
}

/**
 * Returns the target of the link pg_wal. The target is below the mount point, so that no server starts while the disk
 * is not mounted.
 */
export function findWalVolume({ postgres: { wal } }: RegionSpec): string | undefined {
  return wal && `${wal.directory}/pg_wal`;
}

/**
 * Returns the mounts that the region file defines for a node: the file systems for the data and the WAL, then the WAL
 * archives.
 */
export function listMounts(spec: RegionSpec, layout: NodeLayout, node: string): readonly Mount[] {
  const disks = [deriveNodeStorage(spec, layout, node), deriveWalStorage(spec, node)];
  return [...disks.flatMap((disk) => disk?.mount ?? []), ...listArchiveMounts(spec, node)];
}
