// Findings about `postgres.wal`: a device that is not blank, an unfit directory, data whose WAL is elsewhere.
import { isWithin } from '../../../lib/postgres/data/layout.ts';
import type { RegionContext } from '../../context.ts';
import type { HostFacts } from '../../look/facts.ts';
import type { Message } from '../../../region/messages.ts';
import type { RegionSpec } from '../../../region/file/schema.ts';

type WalKeys = NonNullable<RegionSpec['postgres']['wal']>;
type Region = Pick<RegionContext, 'spec' | 'layout'>;
type Obstacle = readonly [applies: boolean, because: string];

/** Returns at most one finding, because the first obstacle often causes the others. */
export function listWalVolumeFindings(region: Region, host: string, found: HostFacts): Message[] {
  const { wal } = region.spec.postgres;
  if (wal === undefined) return [];
  const at = wal.directory;
  const report = (obstacles: readonly Obstacle[]): Message[] =>
    obstacles.flatMap(([applies, because]) => (applies ? { code: 'WAL_PLACE_UNUSABLE', host, at, because } : []));
  const isElsewhere = 'version' in found.data && found.walVolume?.has('linked') !== true;
  const findings: Message[] = [
    ...report([...listPathConflicts(region, wal), ...listDeviceConflicts(region.spec, wal)]),
    ...(isElsewhere ? [{ code: 'WAL_ELSEWHERE', host, at } as const] : []),
    ...listDeviceFindings(wal, host, found),
    ...report(listDirectoryObstacles(wal, found)),
  ];
  return findings.slice(0, 1);
}

function listPathConflicts({ spec, layout }: Region, { directory, storage }: WalKeys): Obstacle[] {
  const taken = storage === undefined ? `${directory}/pg_wal` : directory;
  return [layout.data, spec.postgres.archive?.directory]
    .filter((path) => path !== undefined)
    .map((path) => [isWithin(taken, path) || isWithin(path, taken), `it overlaps with ${path}`]);
}

function listDeviceConflicts({ storage: data, fencing }: RegionSpec, { storage }: WalKeys): Obstacle[] {
  if (storage === undefined) return [];
  const { device, lvm } = data ?? {};
  return [
    [
      [device, fencing.sbd?.disks].flat().includes(storage.device),
      `the region file has another use for ${storage.device}`,
    ],
    [lvm !== undefined && lvm.group === storage.lvm?.group, 'its volume group has the name of storage.lvm.group'],
  ];
}

function listDeviceFindings({ storage }: WalKeys, host: string, { walStorage }: HostFacts): Message[] {
  if (storage === undefined || walStorage === undefined) return [];
  const { device } = storage;
  if (walStorage.state === 'absent') return [{ code: 'STORAGE_ABSENT', host, device }];
  return walStorage.state === 'foreign' ? [{ code: 'STORAGE_NOT_BLANK', host, device, is: walStorage.is ?? '' }] : [];
}

function listDirectoryObstacles(
  { storage }: WalKeys,
  { walStorage, walVolume: is = new Set() }: HostFacts,
): Obstacle[] {
  const ofContents: Obstacle[] = [
    [is.has('exists') && !is.has('owned'), 'its pg_wal is no directory that the user postgres owns and can write to'],
    [is.has('used') && !is.has('linked'), 'its pg_wal has the WAL of other data'],
  ];
  if (storage === undefined)
    return [
      [is.has('unmounted'), 'its file system is in /etc/fstab, but is not mounted'],
      [is.has('volatile'), 'it is in memory, so a reboot would lose the WAL'],
      ...ofContents,
    ];
  return [
    [is.has('exposed'), 'it is in a directory that other users than root can change, so cfha mounts nothing there'],
    [is.has('covering'), 'it has files, which the mount would hide'],
    [is.has('exists') && walStorage?.state === 'blank', `it is on another device than ${storage.device}`],
    ...ofContents,
  ];
}
