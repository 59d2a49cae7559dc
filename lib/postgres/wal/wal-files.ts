// Selects WAL segments by their names. A name has three parts of 8 hexadecimal digits: the timeline, then two for the
// position.
// https://www.postgresql.org/docs/current/functions-admin.html#FUNCTIONS-ADMIN-BACKUP (pg_walfile_name)
import { buildHistoryFileName, buildSegmentName } from './timeline-history.ts';
import type { Lsn } from './lsn.ts';
import { parseWalHeader } from './wal-header.ts';

export const isSegmentName = (name: string): boolean => /^[0-9A-F]{24}$/.test(name);

/**
 * Returns the name of the segment that is `count` segments later on the same timeline; undefined before the first
 * segment.
 */
export function shiftSegmentName(name: string, count: number, segmentBytes: number): string | undefined {
  const segments = BigInt(`0x${name.slice(16)}`) + BigInt(count);
  const at = (BigInt(`0x${name.slice(8, 16)}`) << 32n) + segments * BigInt(segmentBytes);
  return at <= 0n ? undefined : buildSegmentName(parseInt(name.slice(0, 8), 16), at, segmentBytes);
}

type WalRange = { readonly from: Lsn; readonly to: Lsn; readonly segmentBytes: number };

/**
 * Returns the names of the segments in an LSN range, of any timeline. Files beyond `to` are left out: PostgreSQL has
 * renamed them for future use, and they still contain old WAL.
 */
export function selectSegments(names: readonly string[], { from, to, segmentBytes }: WalRange): readonly string[] {
  const formatSegmentPosition = (at: Lsn): string => buildSegmentName(1, at, segmentBytes).slice(8);
  return names
    .filter(isSegmentName)
    .filter((name) => name.slice(8) >= formatSegmentPosition(from) && name.slice(8) <= formatSegmentPosition(to));
}

/**
 * Returns true if the LSN in the header of a segment's first page matches the segment's name. The result is false for a
 * recycled segment, which still has its old content, and for a new file, which is all zeroes. The timeline in the
 * header is not compared: the page may have an earlier timeline than the name, because a promotion copies the last
 * segment.
 */
export function matchesSegmentName(name: string, beginning: Buffer | undefined): boolean {
  const header = beginning === undefined ? undefined : parseWalHeader(beginning);
  return header !== undefined && buildSegmentName(1, header.address, header.segmentBytes).slice(8) === name.slice(8);
}

/**
 * Returns the newest timeline that has WAL, by the names in pg_wal; undefined if there is none. The file names are
 * needed because a standby without a primary reports only the timeline of its last restartpoint. A timeline counts only
 * if both its history file and a segment exist. Either file alone can mislead: a history file arrives before its WAL,
 * and pg_rewind removes a history file but leaves the segments.
 */
export function findNewestWalTimeline(names: readonly string[]): number | undefined {
  const all = new Set(names);
  const timelines = names
    .filter(isSegmentName)
    .map((name) => parseInt(name.slice(0, 8), 16))
    .filter((timeline) => timeline === 1 || all.has(buildHistoryFileName(timeline)));
  return timelines.length === 0 ? undefined : timelines.reduce((a, b) => Math.max(a, b));
}
