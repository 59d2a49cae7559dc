// Checks whether this node can hold a copy of the primary with its tablespaces, or what a rewind brings. The functions
// run as the service user, change nothing, and throw `OperationalError`.
import { dirname, isAbsolute } from 'node:path';
import { decodeLosslessly } from '../../host/files/lossless-text.ts';
import {
  findNearestDirectory,
  findTarget,
  isLink,
  isOwned,
  isPresent,
  isWritable,
  measureTree,
  readFreeBytes,
  readLinkTarget,
} from '../../host/files/tree.ts';
import { OperationalError } from '../../host/processes/exec.ts';
import type { SourceSize } from '../../postgres/data/base-backup.ts';
import { copyGrowth, copyReserveBytes } from '../../postgres/data/disk-space.ts';
import { describeInnerTablespace, isWithin } from '../../postgres/data/layout.ts';
import {
  getUserName,
  listVersionDirectories,
  readLocation,
  readVersion,
  requireReplaceable,
  requireUnused,
} from './places.ts';
import { measureWal } from './wal-volume.ts';

/** `data`: the data directory, without links in its path. `copy`: the directory of the copy. */
export type Clone = Readonly<{ data: string; copy: string; source: SourceSize }>;

/** A tablespace of the primary. `theirs`: its directory there. `location`: its directory on this node. */
type Place = Readonly<{ oid: string; bytes: number; theirs: string; location: string }>;

/** A tablespace that this node has already stays where it is, even if the primary has it elsewhere. */
export function listPlaces({ data, source }: Omit<Clone, 'copy'>): readonly Place[] {
  return source.tablespaces.map(({ oid, bytes, location }) => {
    const link = `${data}/pg_tblspc/${oid}`;
    const theirs = decodeLosslessly(Buffer.from(location, 'base64')).replaceAll('\0', '');
    return { oid, bytes, theirs, location: isLink(link) ? readLocation(link) : theirs };
  });
}

/** Returns true if a directory is this user's, or if this user can create it. */
export function canKeep(directory: string): boolean {
  const at = findNearestDirectory(directory);
  return isWritable(at) && (at === directory ? isOwned(at) : !isPresent(directory));
}

export function requireOutside(data: string, place: Place): void {
  if (!isAbsolute(place.location) || isWithin(place.location, data))
    throw new OperationalError(describeInnerTablespace(place));
}

function requireLocation(data: string, place: Place): void {
  const { location } = place;
  requireOutside(data, place);
  if (!canKeep(location))
    throw new OperationalError(
      `install -d -o ${getUserName()} -m 700 '${location.replaceAll("'", `'\\''`)}': the primary has a tablespace there, and this node has no such directory of that user`,
    );
  for (const files of listVersionDirectories(location)) requireUnused(files, data);
}

type Demand = Readonly<{ directory: string; bytes: number; where?: string }>;

/** Adds up the demands on each file system. */
function requireRoom(demands: readonly Demand[]): void {
  const byDevice = Map.groupBy(demands, ({ directory }) => findTarget(findNearestDirectory(directory))?.dev);
  for (const [{ directory, where = `in ${directory}`, bytes }, ...others] of byDevice.values() as Iterable<
    [Demand, ...Demand[]]
  >) {
    const needed = others.reduce((sum, one) => sum + one.bytes, bytes);
    const free = readFreeBytes(findNearestDirectory(directory));
    if (needed > free) throw new OperationalError(`${needed} bytes are needed ${where}, ${free} are free`);
  }
}

/** The path may be a link to the directory. */
export const measureDirectory = (directory: string): number => measureTree(`${directory}/`);

const tablespaceReserveBytes = 16 * 1024 * 1024;

export function checkCopy({ data, copy, source }: Clone): void {
  const places = listPlaces({ data, source });
  const wal = isLink(`${data}/pg_wal`) ? readLinkTarget(`${data}/pg_wal`) : undefined;
  requireReplaceable(data);
  for (const place of places) requireLocation(data, place);
  if (wal !== undefined) requireUnused(wal, data);
  // What an interrupted run has left counts as free, because the next run removes it first.
  const estimate = (bytes: number, into: string): number => Math.round(bytes * copyGrowth) - measureDirectory(into);
  requireRoom([
    {
      directory: dirname(data),
      // The former WAL leaves its volume, and goes into the former data directory.
      bytes: estimate(source.bytes, copy) + copyReserveBytes + (wal === undefined ? 0 : measureWal(wal)),
      where: 'next to the data directory',
    },
    ...places.map(({ location, bytes }) => ({
      directory: location,
      bytes: estimate(bytes, `${location}/cfha-copying`) + tablespaceReserveBytes,
    })),
  ]);
}

export function checkRewind({ data, source }: Omit<Clone, 'copy'>): void {
  const places = listPlaces({ data, source });
  for (const place of places) requireLocation(data, place);
  const measureOwn = (oid: string): number =>
    listVersionDirectories(`${data}/pg_tblspc/${oid}`, readVersion(data)).reduce(
      (sum, files) => sum + measureDirectory(files),
      0,
    );
  const growths = [
    { directory: data, bytes: source.bytes - measureDirectory(`${data}/base`) },
    ...places.map(({ oid, location, bytes }) => ({ directory: location, bytes: bytes - measureOwn(oid) })),
  ];
  requireRoom(growths.filter(({ bytes }) => bytes > 0));
}
