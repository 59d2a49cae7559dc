// Finds what a restore can reach in a WAL archive: the segments and base backups along one timeline history. The
// functions do no I/O.
import type { Lsn } from '../../../lib/postgres/wal/lsn.ts';
import type { HistoryFile } from '../../../lib/postgres/wal/timeline-fit.ts';
import { buildSegmentName } from '../../../lib/postgres/wal/timeline-history.ts';
import { calculateSegmentNumber } from '../../../lib/postgres/wal/wal-names.ts';
import type { BackupCatalog } from './backups.ts';
import { isOwnBackup, isOwnSegment } from './lineage.ts';
import { getWalPosition, hasWholeSegment, isSegmentFile, type ArchiveListing, type WalFile } from './listing.ts';

/** `missing`: the number of segments that the archive lacks between the files `after` and `before`. */
export type WalGap = { readonly after: string; readonly before: string; readonly missing: number };

export type ReachFacts = {
  readonly listing: ArchiveListing;
  readonly segmentBytes: number;
  readonly catalog?: BackupCatalog;
  /** The history that a restore follows. Without it, the files of every timeline count. */
  readonly history?: HistoryFile;
};

/**
 * `place`: the position of the first segment that a restore needs from the archive. `at`: when the backup ended, in ms
 * since 1970.
 */
export type RecordedBackup = {
  readonly name: string;
  readonly at: number;
  readonly place: string;
  readonly timeline: number;
  readonly end?: Lsn | undefined;
};

/** Returns the segments that a recovery reads: none that is partial, truncated or of an abandoned timeline. */
export function listReadableSegments({ listing, history, segmentBytes }: ReachFacts): readonly WalFile[] {
  return listing.files.filter(
    (file) =>
      file.wal.kind === 'segment' &&
      hasWholeSegment(file, segmentBytes) &&
      (history === undefined || isOwnSegment(history, file.name, segmentBytes)),
  );
}

/** Returns the gaps between the first and the last segment of a listing. */
export function findGaps({ files }: ArchiveListing, segmentBytes: number): readonly WalGap[] {
  const segments = files
    .filter(isSegmentFile)
    .map((file) => ({ file, number: calculateSegmentNumber(getWalPosition(file), segmentBytes) }));
  return segments.flatMap(({ file, number }, n) => {
    const before = segments[n - 1];
    if (before === undefined || number - before.number <= 1n) return [];
    return [{ after: before.file.name, before: file.name, missing: Number(number - before.number - 1n) }];
  });
}

/** Returns the backups of `cfha backup` and those with a backup history file (NAME.backup), the oldest first. */
export function listRecordedBackups({ listing, catalog, segmentBytes }: ReachFacts): readonly RecordedBackup[] {
  const files = listing.files.filter(({ wal, purpose }) => wal.kind === 'backup' && purpose !== 'catalog');
  return [
    ...files.map((file) => ({ ...file, timeline: file.wal.timeline, place: getWalPosition(file) })),
    ...(catalog?.backups ?? []).map(({ id, endedMs, timeline, end }) => ({
      name: id,
      at: endedMs,
      timeline,
      end,
      place: buildSegmentName(0, end, segmentBytes).slice(8),
    })),
  ].sort((a, b) => a.at - b.at);
}

/**
 * Returns true if a restore from the backup reaches the end of the archive. `from`: the first segment after the last
 * gap; undefined if the archive has no readable segment.
 */
export function reachesEnd(backup: RecordedBackup, from: string | undefined, { history }: ReachFacts): boolean {
  return from !== undefined && backup.place >= from.slice(8) && (history === undefined || isOwnBackup(history, backup));
}
