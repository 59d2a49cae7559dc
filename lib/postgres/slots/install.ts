// Writes another server's replication slots into a data directory. PostgreSQL loads slots only at its start.
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { asServiceUser } from '../../host/files/as-owner.ts';
import { readHead } from '../../host/files/bounded-read.ts';
import {
  exists,
  listDirectory,
  makeDirectory,
  readChangeTimeMs,
  renameFile,
  replaceFile,
} from '../../host/files/disk.ts';
import { removeTree } from '../../host/files/tree.ts';
import { OperationalError } from '../../host/processes/exec.ts';
import { findLackOfRoom } from '../data/disk-space.ts';
import type { WalOwner } from '../wal/unsent/folder.ts';
import { isSegmentName, matchesSegmentName } from '../wal/wal-files.ts';
import { hasSegment, selectRetainedSegments, type BundledSlot, type SlotBundle } from './bundle.ts';
import { listStoredSlots, locateSlot, primaryMark } from './stored.ts';

/** The promotion needs a segment for the new timeline, and the first commits need more. */
const reservedSegments = 3;

function listMissingSegments(bundle: SlotBundle, data: string): readonly string[] {
  return selectRetainedSegments(bundle, bundle.slots).filter((name) => !hasSegment(data, name));
}

/** A running server would remove old segments from pg_wal itself, but ignores this folder. */
const locateStage = (data: string): string => join(data, 'pg_wal', 'cfha_slots');

const isStaged = (data: string, name: string): boolean => exists(join(locateStage(data), name));

function findWalObstacle(bundle: SlotBundle, data: string): string | undefined {
  const count = listMissingSegments(bundle, data).filter((name) => !isStaged(data, name)).length;
  if (count === 0) return undefined;
  return findLackOfRoom(join(data, 'pg_wal'), (count + reservedSegments) * bundle.segmentBytes);
}

/**
 * Returns why the server would not start with these slots, or has no room for their WAL; undefined if there is no
 * obstacle. `configured`: the settings of its next start.
 */
export function findInstallObstacle(
  bundle: SlotBundle,
  { data, user }: WalOwner,
  configured: Readonly<Record<string, string>>,
): string | undefined {
  return asServiceUser(user, () => {
    const count = new Set([...listStoredSlots(data), ...bundle.slots].map(({ name }) => name)).size;
    const limit = Number(configured['max_replication_slots'] ?? 10);
    if (count > limit) return `max_replication_slots is ${limit}, and ${count} are needed`;
    // From PostgreSQL 19 on, a logical slot raises the level by itself.
    const major = Number(readHead(join(data, 'PG_VERSION'), 16)?.toString());
    const canDecode = major >= 19 || configured['wal_level']?.toLowerCase() === 'logical';
    if (!canDecode && bundle.slots.some(({ isLogical }) => isLogical)) return 'wal_level is not logical';
    return findWalObstacle(bundle, data);
  });
}

/** A data directory may be readable for its group. */
function writeDataFile(path: string, content: string | Buffer, { data, user }: WalOwner): void {
  const mode = statSync(data).mode & 0o640;
  replaceFile(path, content, { uid: user.uid, gid: user.gid, mode });
}

function makeDataFolder(path: string, { data, user }: WalOwner): void {
  makeDirectory(path, { uid: user.uid, gid: user.gid, mode: statSync(data).mode & 0o750 });
}

type SegmentFetcher = (name: string) => Promise<Buffer>;

async function stageSegments(bundle: SlotBundle, owner: WalOwner, fetchSegment: SegmentFetcher): Promise<void> {
  const { data, user } = owner;
  const lack = asServiceUser(user, () => findWalObstacle(bundle, data));
  if (lack !== undefined) throw new OperationalError(lack);
  const names = asServiceUser(user, () => listMissingSegments(bundle, data).filter((name) => !isStaged(data, name)));
  for (const name of names) {
    const bytes = await fetchSegment(name);
    if (bytes.length !== bundle.segmentBytes || !matchesSegmentName(name, bytes))
      throw new OperationalError(`the segment ${name} has not arrived whole`);
    asServiceUser(user, () => {
      makeDataFolder(locateStage(data), owner);
      writeDataFile(join(locateStage(data), name), bytes, owner);
    });
  }
}

/**
 * Fetches the WAL that a running standby has removed, so that `installSlots` need not while clients wait. The bundle may
 * be that of a running primary: segments before the standby's oldest one are complete.
 */
export function stageOldSegments(bundle: SlotBundle, owner: WalOwner, fetchSegment: SegmentFetcher): Promise<void> {
  const own = asServiceUser(owner.user, () => listDirectory(join(owner.data, 'pg_wal'))).filter(isSegmentName);
  const [oldest = ''] = own.map((name) => name.slice(8)).toSorted();
  const segments = bundle.segments.filter((name) => name.slice(8) < oldest);
  return stageSegments({ ...bundle, segments }, owner, fetchSegment);
}

/** Removes what `stageOldSegments` has fetched before this time, for a switchover that has not taken place. */
export function removeStageOlderThan(timeOfDayMs: number, { data, user }: WalOwner): void {
  asServiceUser(user, () => {
    if ((readChangeTimeMs(locateStage(data)) ?? Infinity) < timeOfDayMs) removeTree(locateStage(data));
  });
}

function placeStagedSegment(name: string, owner: WalOwner): void {
  const wal = join(owner.data, 'pg_wal');
  // The server that has written the segment archives it.
  writeDataFile(join(wal, 'archive_status', `${name}.done`), '', owner);
  renameFile(join(locateStage(owner.data), name), join(wal, name));
}

function writeSlot({ name, state }: BundledSlot, owner: WalOwner): void {
  const folder = locateSlot(owner.data, name);
  // PostgreSQL removes a leftover with this suffix at its start.
  const draft = `${folder}.tmp`;
  removeTree(draft);
  makeDataFolder(draft, owner);
  writeDataFile(join(draft, 'state'), state, owner);
  writeDataFile(join(draft, primaryMark), '', owner);
  removeTree(folder);
  renameFile(draft, folder);
}

/**
 * Installs the slots in place of those with the same names. The server must be stopped, because a restartpoint would
 * remove the other files, and must have all WAL of the bundle's server. The slots come last, so an interruption leaves
 * none without its files.
 */
export async function installSlots(bundle: SlotBundle, owner: WalOwner, fetchSegment: SegmentFetcher): Promise<void> {
  const { data, user } = owner;
  await stageSegments(bundle, owner, fetchSegment);
  asServiceUser(user, () => {
    for (const name of listMissingSegments(bundle, data)) placeStagedSegment(name, owner);
    removeTree(locateStage(data));
    for (const [path, bytes] of bundle.decodingFiles) writeDataFile(join(data, path), bytes, owner);
    for (const slot of bundle.slots) writeSlot(slot, owner);
  });
}

/** Gives these slots the file `primaryMark`. */
export function markSlotsOfPrimary(names: readonly string[], owner: WalOwner): void {
  asServiceUser(owner.user, () => {
    const present = listStoredSlots(owner.data).filter(({ name }) => names.includes(name));
    for (const { name } of present) writeDataFile(join(locateSlot(owner.data, name), primaryMark), '', owner);
  });
}
