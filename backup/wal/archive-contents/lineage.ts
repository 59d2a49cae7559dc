// Distinguishes the WAL of a server's own timeline history from abandoned WAL, which a former primary wrote after a
// failover had forked the timeline.
import { join } from 'node:path';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import type { Lsn } from '../../../lib/postgres/wal/lsn.ts';
import type { HistoryFile } from '../../../lib/postgres/wal/timeline-fit.ts';
import {
  buildHistoryFileName,
  buildSegmentName,
  parseFollowedHistory,
  type EarlierTimeline,
} from '../../../lib/postgres/wal/timeline-history.ts';
import { parseWalName } from '../../../lib/postgres/wal/wal-names.ts';
import { readSmallText, type FileSystem } from '../disk.ts';

/** Returns the timeline history that a server follows: the newest one in its pg_wal. */
export function readServerHistory(disk: FileSystem, data: string): HistoryFile {
  const wal = join(data, 'pg_wal');
  const timeline = Math.max(1, ...listHistoryTimelines(disk, wal));
  return readHistory(disk, wal, timeline) ?? { timeline, ancestors: [] };
}

/** Returns the timelines of the history files in a directory. */
function listHistoryTimelines(disk: FileSystem, directory: string): readonly number[] {
  return disk.readdirSync(directory).flatMap((name) => {
    const wal = parseWalName(name);
    return wal?.kind === 'history' ? wal.timeline : [];
  });
}

/** Returns the history of a timeline; undefined if the directory has no such file. */
export function readHistory(disk: FileSystem, directory: string, timeline: number): HistoryFile | undefined {
  const file = join(directory, buildHistoryFileName(timeline));
  return disk.existsSync(file) ? { timeline, ancestors: parseFollowedHistory(readSmallText(disk, file)) } : undefined;
}

/** Returns the earlier timelines in the text of a history file; undefined if the text is no timeline history. */
export function parseAncestors(text: string): readonly EarlierTimeline[] | undefined {
  try {
    return parseFollowedHistory(text);
  } catch (error) {
    if (error instanceof OperationalError) return undefined;
    throw error;
  }
}

/**
 * Returns the history that a restore from the archive follows. Without a valid history file, no earlier timeline leads
 * to this one.
 */
export function readArchivedHistory(disk: FileSystem, archive: string, timeline: number): HistoryFile {
  const file = join(archive, buildHistoryFileName(timeline));
  return { timeline, ancestors: parseAncestors(disk.existsSync(file) ? readSmallText(disk, file) : '') ?? [] };
}

/**
 * Returns true if the second argument describes the server's current timeline or one of its ancestors. `own`: the
 * server's history. Two promotions can choose the same timeline number, so the function also compares the LSNs at which
 * the timelines branched off.
 */
export function isOwnTimeline(own: HistoryFile, { timeline, ancestors }: HistoryFile): boolean {
  return (
    (own.ancestors[ancestors.length] ?? own).timeline === timeline &&
    ancestors.every((one, n) => one.timeline === own.ancestors[n]?.timeline && one.until === own.ancestors[n].until)
  );
}

/**
 * Returns true if a recovery along this history reads the segment. The segment in which a promotion happened counts
 * only under the new timeline's name: the former primary may have continued to write its own copy.
 */
export function isOwnSegment(own: HistoryFile, name: string, segmentBytes: number): boolean {
  const timeline = parseWalName(name)?.timeline;
  const ancestor = own.ancestors.find((one) => one.timeline === timeline);
  return ancestor === undefined
    ? timeline === own.timeline
    : name < buildSegmentName(ancestor.timeline, ancestor.until, segmentBytes);
}

/**
 * Returns false for a base backup with WAL that a failover or a restore has abandoned. `end`: undefined if it is
 * unknown.
 */
export function isOwnBackup(
  own: HistoryFile,
  backup: { readonly timeline: number; readonly end?: Lsn | undefined },
): boolean {
  const { timeline, end = 0n } = backup;
  return timeline === own.timeline || own.ancestors.some((one) => one.timeline === timeline && end <= one.until);
}
