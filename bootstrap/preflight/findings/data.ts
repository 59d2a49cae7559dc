// Findings about the data directory and its storage: files that cfha did not create, too little space, an unsuitable
// file system or device.
import { getOwn } from '../../../lib/own-property.ts';
import { formatSize, parseSize } from '../../../lib/units/size.ts';
import type { RegionContext } from '../../context.ts';
import type { DataFacts } from '../../database/facts.ts';
import type { Facts, HostFacts } from '../../look/facts.ts';
import type { NodeLayout } from '../../../region/inventory/node-layout.ts';
import { listMounts } from '../../storage/mounts.ts';
import { listWalVolumeFindings } from '../../storage/wal-volume/findings.ts';
import type { DiskSpace } from '../measure/probe.ts';
import type { Message } from '../../../region/messages.ts';
import type { RegionSpec } from '../../../region/file/schema.ts';

type RegionDataFacts = Extract<DataFacts, { state: 'ours' }>;

/**
 * Returns findings about an unsuitable data directory: files that cfha did not create, data of another region, missing
 * data.
 */
export function listDataFindings(
  context: RegionContext,
  host: string,
  { found: { data }, isBuilt, facts }: { found: HostFacts; isBuilt: boolean; facts: Facts },
): Message[] {
  const { layout } = context;
  const path = { host, data: layout.data };
  const others = listDataOfOtherNodes(host, facts);
  switch (data.state) {
    case 'foreign':
      return listForeignDataFindings(context, host, data);
    case 'mount':
      return [{ code: 'DATA_IS_MOUNT', ...path }];
    case 'absent':
    case 'empty':
      return canCreateDataDirectory(layout, host, { isBuilt, others })
        ? []
        : [{ code: 'DATA_MISSING', of: 'region', ...path }];
    case 'ours': {
      const found = describeOtherInstance(
        context,
        data,
        host === layout.first.name ? undefined : getOwn(facts.hosts, layout.first.name)?.data,
      );
      return found === undefined ? [] : [{ code: 'DATA_OF_OTHER', ...path, found }];
    }
  }
}

type ForeignDataFacts = Extract<DataFacts, { state: 'foreign' }>;

const isRunningWantedVersion = ({ version }: NodeLayout, found: ForeignDataFacts): boolean =>
  found.version === version && found.was === 'running';

/**
 * Returns the finding about a data directory that cfha did not create. Only `postgres.source.in_place` and `cfha adopt`
 * take over such data.
 */
function listForeignDataFindings(context: RegionContext, host: string, found: ForeignDataFacts): Message[] {
  const { spec, layout, adoption } = context;
  if (adoption !== undefined && isRunningWantedVersion(layout, found)) return [];
  if (spec.postgres.source?.in_place !== true || host !== layout.first.name)
    return [{ code: 'HOST_FOREIGN_DATA', host, data: layout.data }];
  return listInPlaceSourceFindings(context, host, found);
}

/** Returns why `postgres.source.in_place` cannot take over a data directory. */
function listInPlaceSourceFindings({ layout }: RegionContext, host: string, found: ForeignDataFacts): Message[] {
  const unusable = (because: string): Message[] => [{ code: 'SOURCE_UNUSABLE', host, what: layout.data, because }];
  if (found.version !== layout.version)
    return unusable(`the version of the data is PostgreSQL ${String(found.version)}`);
  return found.was === 'shut down' ? [] : unusable(`the state of its server is "${found.was ?? ''}", not "shut down"`);
}

function listDataOfOtherNodes(host: string, facts: Facts): readonly DataFacts[] {
  return Object.entries(facts.hosts).flatMap(([name, { data }]) => (name === host ? [] : [data]));
}

/**
 * Whether bootstrap is allowed to create a missing data directory. False in a region that is built already (`isBuilt`),
 * where a missing directory means lost data or a missing mount. Also false for the first node if a standby has data,
 * because the standby's data were copied from the first node. The first node has then lost its instance, and a new
 * instance would not match the standby.
 */
function canCreateDataDirectory(
  layout: NodeLayout,
  host: string,
  at: { isBuilt: boolean; others: readonly DataFacts[] },
): boolean {
  return !at.isBuilt && !(host === layout.first.name && at.others.some(({ state }) => state === 'ours'));
}

/**
 * Returns which other region, version or database system the data belong to; undefined if they belong to this region.
 */
function describeOtherInstance(
  { spec, layout }: RegionContext,
  data: RegionDataFacts,
  first: DataFacts | undefined,
): string | undefined {
  if (data.region !== spec.region) return `region "${data.region}"`;
  if (data.version !== layout.version) return `PostgreSQL ${String(data.version)}`;
  const copied = first?.state !== 'ours' || first.systemId === data.systemId;
  return copied
    ? undefined
    : `another database system: its system identifier differs from that on ${layout.first.name}`;
}

/** The free bytes that a new instance needs unless `postgres.space` is set. */
const defaultDataBytes = 2 * 2 ** 30;

/** What `max_wal_size` and `max_slot_wal_keep_size` allow by default. */
const defaultWalBytes = 5 * 2 ** 30;

const computeWantedBytes = ({ space, wal }: RegionSpec['postgres']): number =>
  parseSize(space ?? '') ?? defaultDataBytes + (wal === undefined ? defaultWalBytes : 0);

/** Returns the findings about the file system that will hold the data directory: space, type, read-only. */
export function listSpaceFindings(
  { postgres }: RegionSpec,
  host: string,
  { free, kind, readOnly, at }: DiskSpace,
): Message[] {
  const wanted = computeWantedBytes(postgres);
  return [
    ...(readOnly ? [{ code: 'DISK_READ_ONLY', host, at } as const] : []),
    ...(kind === 'tmpfs' || kind === 'ramfs' ? [{ code: 'DATA_IN_MEMORY', host, at } as const] : []),
    ...(/^(nfs|cifs|smb|fuse\.sshfs)/.test(kind) ? [{ code: 'DATA_ON_NETWORK', host, at, kind } as const] : []),
    ...(free < wanted
      ? [{ code: 'SPACE_SHORT', host, at, free: formatSize(free), wanted: formatSize(wanted) } as const]
      : []),
  ];
}

/** Finds a device that is not blank, and a mount point that is in use. */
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
