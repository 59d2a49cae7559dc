// Decides which base backups with a backup history file (NAME.backup) still need their WAL. The functions do no I/O.
import type { HistoryFile } from '../../../lib/postgres/wal/timeline-fit.ts';
import { buildSegmentName } from '../../../lib/postgres/wal/timeline-history.ts';
import { calculateSegmentNumber } from '../../../lib/postgres/wal/wal-names.ts';
import type { BackupCatalog } from '../archive-contents/backups.ts';
import { isOwnBackup } from '../archive-contents/lineage.ts';
import { getWalPosition, type ArchiveListing, type WalFile } from '../archive-contents/listing.ts';

export type BackupFacts = {
  readonly listing: ArchiveListing;
  readonly catalog: BackupCatalog;
  readonly server: { readonly segmentBytes: number };
  /**
   * The WAL position after which cfha has labelled all its clones. Up to that position, an unlabelled backup may be a
   * clone.
   */
  readonly labelledSince?: string | undefined;
  /**
   * The primary's timeline history. A backup outside that history replaces no other, because it cannot restore the
   * present data.
   */
  readonly history?: HistoryFile;
};

/**
 * Returns the backups that need their WAL, in the order of the listing. `sinceMs`: the start of the period of
 * `keepDays`. A backup is needed until a later one that ended before that period replaces it. Otherwise no restore
 * could reach the first times of the period.
 */
export function listNeededBackups(
  { listing, catalog, labelledSince, history, server }: BackupFacts,
  sinceMs: number,
): WalFile[] {
  const backups = listing.files.filter(({ wal }) => wal.kind === 'backup');
  const isOwn = (backup: Parameters<typeof isOwnBackup>[1]): boolean =>
    history === undefined || isOwnBackup(history, backup);
  const names = new Set(listing.files.map(({ name }) => name));
  const old = backups
    .filter(({ at, wal, end }) => at < sinceMs && isOwn({ timeline: wal.timeline, end }))
    .filter((backup) => listOwnSegments(backup, server.segmentBytes).every((name) => names.has(name)));
  const labelledMs = Math.max(
    catalog.backups.findLast((backup) => backup.endedMs < sinceMs && isOwn(backup))?.endedMs ?? -Infinity,
    findNewestMs(old.filter(({ purpose = 'backup' }) => purpose === 'backup')),
  );
  // An unlabelled backup may be a clone that someone made by hand, so it replaces only other unlabelled backups.
  const unlabelledMs = findNewestMs(
    old.filter(
      (file) => file.purpose === 'unknown' && labelledSince !== undefined && getWalPosition(file) > labelledSince,
    ),
  );
  return backups.filter(({ purpose, at }) => {
    if (purpose === 'catalog') return at >= sinceMs; // it may not be in the catalog yet
    return at >= (purpose === 'unknown' ? Math.max(labelledMs, unlabelledMs) : labelledMs);
  });
}

/**
 * Returns the segments that were written during a backup. Without all of them the backup cannot be restored, so it
 * replaces no other.
 */
function listOwnSegments(backup: WalFile, segmentBytes: number): readonly string[] {
  const size = BigInt(segmentBytes);
  const first = calculateSegmentNumber(getWalPosition(backup), segmentBytes);
  const length = Math.min(Number(((backup.end ?? 0n) + size - 1n) / size - first), maxOwnSegments);
  return Array.from({ length }, (_, n) =>
    buildSegmentName(backup.wal.timeline, (first + BigInt(n)) * size, segmentBytes),
  );
}

/** Limits the work for a damaged backup history file. */
const maxOwnSegments = 1_000_000;

function findNewestMs(files: readonly WalFile[]): number {
  return files.reduce((newest, { at }) => Math.max(newest, at), -Infinity);
}

/**
 * Returns a warning if WAL is retained only because a later backup may be a clone. `needed`: the result of
 * `listNeededBackups`.
 */
export function listUnlabelledWarnings(needed: readonly WalFile[], sinceMs: number): string[] {
  const [first, ...later] = needed;
  const doubtful = later.findLast(({ purpose, at }) => purpose === 'unknown' && at < sinceMs);
  if (first === undefined || doubtful === undefined) return [];
  return [
    `${doubtful.name} has no label and may be a standby’s clone, so it does not replace ${first.name}. Take backups with pg_basebackup --label, or remove the .backup files of backups that you no longer keep`,
  ];
}
