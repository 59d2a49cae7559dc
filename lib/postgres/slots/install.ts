// Writes another server's replication slots into a data directory. PostgreSQL loads slots only at its start.
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { asServiceUser } from '../../host/files/as-owner.ts';
import { readHead } from '../../host/files/bounded-read.ts';
import { makeDirectory, renameFile, replaceFile } from '../../host/files/disk.ts';
import { removeTree } from '../../host/files/tree.ts';
import { OperationalError } from '../../host/processes/exec.ts';
import { findLackOfRoom } from '../data/disk-space.ts';
import type { WalOwner } from '../wal/unsent/folder.ts';
import { matchesSegmentName } from '../wal/wal-files.ts';
import { hasSegment, selectRetainedSegments, type BundledSlot, type SlotBundle } from './bundle.ts';
import { listStoredSlots, locateSlot, primaryMark } from './stored.ts';

/** The promotion needs a segment for the new timeline, and the first commits need more. */
const reservedSegments = 3;

function listMissingSegments(bundle: SlotBundle, data: string): readonly string[] {
  return selectRetainedSegments(bundle, bundle.slots).filter((name) => !hasSegment(data, name));
}

function findWalObstacle(bundle: SlotBundle, data: string): string | undefined {
  const count = listMissingSegments(bundle, data).length;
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
function writeDataFile(path: string, content: string | Buffer, { data, user }: WalOwner, draft?: string): void {
  const mode = statSync(data).mode & 0o640;
  replaceFile(path, content, { uid: user.uid, gid: user.gid, mode, ...(draft === undefined ? {} : { draft }) });
}

function writeSegment(name: string, bytes: Buffer, owner: WalOwner): void {
  const wal = join(owner.data, 'pg_wal');
  // The server that has written the segment archives it.
  writeDataFile(join(wal, 'archive_status', `${name}.done`), '', owner);
  // PostgreSQL removes a leftover with this prefix after a crash.
  writeDataFile(join(wal, name), bytes, owner, join(wal, 'xlogtemp.cfha'));
}

function writeSlot({ name, state }: BundledSlot, owner: WalOwner): void {
  const folder = locateSlot(owner.data, name);
  // PostgreSQL removes a leftover with this suffix at its start.
  const draft = `${folder}.tmp`;
  removeTree(draft);
  makeDirectory(draft, { uid: owner.user.uid, gid: owner.user.gid, mode: statSync(owner.data).mode & 0o750 });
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
export async function installSlots(
  bundle: SlotBundle,
  owner: WalOwner,
  fetchSegment: (name: string) => Promise<Buffer>,
): Promise<void> {
  const { data, user } = owner;
  const lack = asServiceUser(user, () => findWalObstacle(bundle, data));
  if (lack !== undefined) throw new OperationalError(lack);
  for (const name of asServiceUser(user, () => listMissingSegments(bundle, data))) {
    const bytes = await fetchSegment(name);
    if (bytes.length !== bundle.segmentBytes || !matchesSegmentName(name, bytes))
      throw new OperationalError(`the segment ${name} has not arrived whole`);
    asServiceUser(user, () => writeSegment(name, bytes, owner));
  }
  asServiceUser(user, () => {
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
