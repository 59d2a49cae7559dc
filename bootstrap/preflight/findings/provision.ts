// Findings about storage and mounts: a device that is not blank, a mount point that is in use.
import { getOwn } from '../../../lib/own-property.ts';
import type { RegionContext } from '../../context.ts';
import type { HostFacts } from '../../look/facts.ts';
import { listMounts } from '../../storage/mounts.ts';
import type { Message } from '../../../region/messages.ts';
import { listWalVolumeFindings } from '../../storage/wal-volume/findings.ts';

export function listStorageAndMountFindings(
  { spec, layout }: RegionContext,
  host: string,
  found: HostFacts,
): Message[] {
  return [
    ...listStorageFindings(spec.storage?.device, host, found),
    ...listWalVolumeFindings({ spec, layout }, host, found),
    ...listMountFindings({ spec, layout }, host, found),
    ...(found.deniedS3Port === undefined
      ? []
      : [{ code: 'SELINUX_DENIES_S3', host, type: found.deniedS3Port } as const]),
  ];
}

function listStorageFindings(device: string | undefined, host: string, { storage, data }: HostFacts): Message[] {
  if (device === undefined || storage === undefined) return [];
  switch (storage.state) {
    case 'absent':
      return [{ code: 'STORAGE_ABSENT', host, device }];
    case 'foreign':
      return [{ code: 'STORAGE_NOT_BLANK', host, device, is: storage.is ?? '' }];
    default: {
      const elsewhere = !['absent', 'empty'].includes(data.state) && storage.mounted !== true;
      return elsewhere ? [{ code: 'STORAGE_LATE', host, device }] : [];
    }
  }
}

/**
 * Returns MOUNT_TAKEN if a mount point of the region has another file system, either mounted now or listed in
 * /etc/fstab.
 */
function listMountFindings(
  { spec, layout }: Pick<RegionContext, 'spec' | 'layout'>,
  host: string,
  { folders = {} }: HostFacts,
): Message[] {
  return listMounts(spec, layout, host).flatMap(({ at, from }): Message[] => {
    const { fstab, from: mounted } = getOwn(folders, at) ?? {};
    const other = [fstab, mounted].find((one) => one !== undefined && one !== from);
    return other === undefined ? [] : [{ code: 'MOUNT_TAKEN', host, at, found: other, wanted: from }];
  });
}
