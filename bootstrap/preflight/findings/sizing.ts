// Findings about the size of the nodes. A finding is a warning only if a node has less memory or disk space than the
// region file requires. All other findings are notes.
import { getOwn } from '../../../lib/own-property.ts';
import { estimateMemoryDemand } from '../../../lib/postgres/settings/memory.ts';
import { formatSize, parseSize } from '../../../lib/units/size.ts';
import type { Capacity } from '../../hosts/capacity.ts';
import type { Facts } from '../../look/facts.ts';
import { deriveMemorySettings } from '../../server/memory/settings.ts';
import type { Message } from '../../../region/messages.ts';
import { type RegionSpec } from '../../../region/file/schema.ts';

type CapacitiesByHost = Readonly<Record<string, Capacity>>;

/** The advised free space in /var/log and /var/lib, where Pacemaker writes its log and its configuration, in bytes. */
const advisedSystemSpace = 2 ** 30;

/**
 * A node counts as smaller only if its memory is below this fraction of the largest node's. Machines of the same size
 * report slightly different amounts.
 */
const sameMemoryFraction = 0.9;

/** Returns the findings about the processors, memory and disks of all nodes. */
export function listSizingFindings(spec: RegionSpec, capacities: CapacitiesByHost, { hosts }: Facts): Message[] {
  return [
    ...Object.entries(capacities).flatMap(([host, capacity]) => [
      ...(capacity.processors === 1 ? [{ code: 'PROCESSORS_FEW', host } as const] : []),
      ...listMemoryFindings(spec, host, capacity),
      ...listSystemSpaceNotes(host, capacity),
      ...(getOwn(hosts, host)?.storage?.state === 'blank' ? listDeviceSizeFindings(spec, host, capacity) : []),
      ...listArchiveSpaceFindings(spec, host, capacity),
    ]),
    ...listSizeDifferenceNotes(capacities),
  ];
}

function listMemoryFindings({ postgres }: RegionSpec, host: string, { memory, swap, hugePages }: Capacity): Message[] {
  if (memory === undefined) return [];
  const { shared, needsHugePages, peak } = estimateMemoryDemand({
    ...deriveMemorySettings(postgres),
    ...postgres.settings,
  });
  const [kind, limit] = needsHugePages ? ['huge pages', hugePages] : ['memory and swap', memory + swap];
  if (shared >= limit)
    return [{ code: 'MEMORY_SHORT', host, wanted: formatSize(shared), found: formatSize(limit), kind }];
  return peak > memory ? [{ code: 'MEMORY_TIGHT', host, peak: formatSize(peak), found: formatSize(memory) }] : [];
}

function listSystemSpaceNotes(host: string, { systemSpace }: Capacity): Message[] {
  return Object.entries(systemSpace)
    .filter(([, free]) => free < advisedSystemSpace)
    .map(([at, free]) => ({ code: 'DISK_NEARLY_FULL', host, at, free: formatSize(free) }));
}

/**
 * Compares `postgres.space` with a blank `storage.device`. The size of the device counts, because the device has no
 * file system yet whose free space could be measured.
 */
function listDeviceSizeFindings({ storage, postgres }: RegionSpec, host: string, { device }: Capacity): Message[] {
  if (storage === undefined || postgres.space === undefined || device === undefined) return [];
  const wanted = parseSize(postgres.space) ?? 0;
  if (device >= wanted) return [];
  return [{ code: 'SPACE_SHORT', host, at: storage.device, free: formatSize(device), wanted: formatSize(wanted) }];
}

export function listArchiveSpaceFindings({ postgres }: RegionSpec, host: string, { archiveRoom }: Capacity): Message[] {
  const { directory: at, space } = postgres.archive ?? {};
  if (at === undefined || space === undefined || archiveRoom === undefined) return [];
  const wanted = parseSize(space) ?? 0;
  if (archiveRoom >= wanted) return [];
  return [{ code: 'ARCHIVE_SPACE_SHORT', host, at, room: formatSize(archiveRoom), wanted: formatSize(wanted) }];
}

function listSizeDifferenceNotes(capacities: CapacitiesByHost): Message[] {
  const nodes = Object.entries(capacities).flatMap(([host, { processors, memory }]) =>
    processors === undefined || memory === undefined ? [] : [{ host, processors, memory }],
  );
  const hasSmallerNode = nodes.some((one) =>
    nodes.some((other) => one.processors < other.processors || one.memory < other.memory * sameMemoryFraction),
  );
  const sizes = nodes.map(({ host, processors, memory }) => `${host} ${String(processors)} and ${formatSize(memory)}`);
  return hasSmallerNode ? [{ code: 'SIZES_DIFFER', found: sizes.join(', ') }] : [];
}
