// What another server of the same history needs to continue some replication slots, and its form as text.
//
// A slot's `state` and its WAL are not enough. Decoding starts at restart_lsn with a snapshot in pg_logical/snapshots.
// Without that file it builds a new one, and skips the transactions that are open meanwhile, with no error. After a
// rewrite of a catalog it also needs pg_logical/mappings, which a standby without slots removes at each restartpoint.
// Source: PostgreSQL src/backend/replication/logical/snapbuild.c (SnapBuildFindSnapshot).
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { asServiceUser } from '../../host/files/as-owner.ts';
import {
  readAtPosition,
  readByteRange,
  readFileSize,
  readHead,
  withRegularFile,
} from '../../host/files/bounded-read.ts';
import { OperationalError } from '../../host/processes/exec.ts';
import { parseLsn } from '../wal/lsn.ts';
import { buildSegmentName } from '../wal/timeline-history.ts';
import type { WalOwner } from '../wal/unsent/folder.ts';
import { isSegmentName, matchesSegmentName } from '../wal/wal-files.ts';
import { isSegmentSize, walHeaderBytes } from '../wal/wal-header.ts';
import { parseSlotState, readSlotState, slotNamePattern, type SlotState } from './stored.ts';

export type BundledSlot = SlotState & { readonly state: Buffer };

export type SlotBundle = {
  readonly slots: readonly BundledSlot[];
  /** The files of pg_logical, by their paths in the data directory. */
  readonly decodingFiles: ReadonlyMap<string, Buffer>;
  /** The names of the WAL segments that the slots retain. Only those that the other server lacks are copied. */
  readonly segments: readonly string[];
  readonly segmentBytes: number;
};

const decodingPathPattern =
  /^pg_logical\/(?:snapshots\/([0-9A-F]{1,8})-([0-9A-F]{1,8})\.snap|mappings\/map-[\w-]{1,80})$/;

/** Returns true for each mapping, and for the snapshots that the slot may start with. */
export function isDecodingFileOf({ isLogical, restartLsn, confirmedLsn }: SlotState, path: string): boolean {
  const parts = decodingPathPattern.exec(path);
  if (parts === null || !isLogical || restartLsn === undefined) return false;
  const at = parseLsn(parts.slice(1).join('/'));
  return at === undefined || (at >= restartLsn && at <= confirmedLsn);
}

function readDecodingFiles(data: string, slots: readonly SlotState[]): ReadonlyMap<string, Buffer> {
  const paths = ['pg_logical/snapshots', 'pg_logical/mappings']
    .flatMap((folder) => readdirSync(join(data, folder)).map((name) => `${folder}/${name}`))
    .filter((path) => slots.some((slot) => isDecodingFileOf(slot, path)));
  const read = (path: string): Buffer =>
    withRegularFile(join(data, path), (handle, { size }) => readAtPosition(handle, 0, size));
  return new Map(paths.map((path) => [path, read(path)]));
}

/** A recycled segment has the name of a future one, and does not count. */
export function hasSegment(data: string, name: string): boolean {
  return matchesSegmentName(name, readHead(join(data, 'pg_wal', name), walHeaderBytes));
}

/** Returns those of the segments that a slot retains. */
export function selectRetainedSegments(
  { segments, segmentBytes }: Pick<SlotBundle, 'segments' | 'segmentBytes'>,
  slots: readonly SlotState[],
): readonly string[] {
  const firsts = slots.flatMap(({ restartLsn }) =>
    restartLsn === undefined ? [] : buildSegmentName(1, restartLsn, segmentBytes).slice(8),
  );
  return segments.filter((name) => firsts.some((first) => name.slice(8) >= first));
}

/**
 * Reads the slots for whose names `isWanted` holds. The server must have stopped as a primary, so that the files have
 * the last positions, and no vacuum follows them. It may run again as a standby without a primary.
 */
export function readSlotBundle({ data, user }: WalOwner, isWanted: (name: string) => boolean): SlotBundle {
  return asServiceUser(user, () => {
    const names = readdirSync(join(data, 'pg_replslot')).filter((name) => slotNamePattern.test(name) && isWanted(name));
    const slots = names.toSorted().flatMap((name): readonly BundledSlot[] => {
      const state = readSlotState(data, name);
      if (state === undefined) throw new OperationalError(`the slot ${name} cannot be read`);
      const slot = parseSlotState(state);
      return slot === undefined ? [] : [{ ...slot, state }];
    });
    const all = readdirSync(join(data, 'pg_wal')).filter(isSegmentName).toSorted();
    const segmentBytes = readFileSize(join(data, 'pg_wal', all.at(-1) ?? '')) ?? 0;
    if (!isSegmentSize(segmentBytes)) throw new OperationalError('pg_wal has no segment');
    const retained = selectRetainedSegments({ segments: all, segmentBytes }, slots);
    const segments = retained.filter((name) => hasSegment(data, name));
    return { slots, decodingFiles: readDecodingFiles(data, slots), segments, segmentBytes };
  });
}

const chunkBytes = 1024 ** 2;

function* readChunks(path: string, bytes: number, { user }: WalOwner): Generator<Buffer> {
  for (let from = 0; from < bytes; from += chunkBytes) {
    const chunk = asServiceUser(user, () => readByteRange(path, { from, to: from + chunkBytes }));
    if (chunk === undefined) throw new OperationalError(`${path} cannot be read`);
    yield chunk;
  }
}

/** Returns the content of one of a bundle's `segments`. Throws at once if it is missing. */
export function readWholeSegment(owner: WalOwner, name: string): Iterable<Buffer> {
  const path = join(owner.data, 'pg_wal', name);
  const bytes = isSegmentName(name) ? asServiceUser(owner.user, () => readFileSize(path)) : undefined;
  if (bytes === undefined) throw new OperationalError(`its pg_wal lacks ${name}`);
  return readChunks(path, bytes, owner);
}

/** The last line shows that the text is complete. */
export function formatSlotBundle({ slots, decodingFiles, segments, segmentBytes }: SlotBundle): string {
  const lines = [
    ...slots.map(({ state }) => `slot ${state.toString('base64')}`),
    ...[...decodingFiles].map(([path, bytes]) => `file ${path} ${bytes.toString('base64')}`),
    ...segments.map((name) => `segment ${name}`),
    `end ${segmentBytes}`,
  ];
  return `${lines.join('\n')}\n`;
}

function throwInvalidBundle(): never {
  throw new OperationalError('the list of slots is incomplete or invalid');
}

function parseBundledSlot(text: string): BundledSlot {
  const state = Buffer.from(text, 'base64');
  const slot = parseSlotState(state);
  return slot !== undefined && slotNamePattern.test(slot.name) ? { ...slot, state } : throwInvalidBundle();
}

/** The text comes from another host, so each name that becomes a path is checked. */
export function parseSlotBundle(text: string): SlotBundle {
  const lines = text.split('\n').map((line) => line.split(' '));
  const select = (kind: string): readonly (readonly [string, string])[] =>
    lines.flatMap(([first, second = '', third = '']) => (first === kind ? [[second, third] as const] : []));
  const files = select('file');
  const segments = select('segment').map(([name]) => name);
  const segmentBytes = Number(/(?:^|\n)end (\d{1,10})\n$/.exec(text)?.[1]);
  const hasValidNames = files.every(([path]) => decodingPathPattern.test(path)) && segments.every(isSegmentName);
  if (!hasValidNames || !isSegmentSize(segmentBytes)) throwInvalidBundle();
  return {
    slots: select('slot').map(([state]) => parseBundledSlot(state)),
    decodingFiles: new Map(files.map(([path, bytes]) => [path, Buffer.from(bytes, 'base64')])),
    segments,
    segmentBytes,
  };
}
