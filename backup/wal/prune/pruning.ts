// Decides which files of a WAL archive can be removed, and why the others are retained. Only the oldest files are
// removed, so the remaining WAL never has a gap. Pure.
import { buildSegmentName } from '../../../lib/postgres/wal/timeline-history.ts';
import type { Lsn } from '../../../lib/postgres/wal/lsn.ts';
import { isSegmentFile, getWalPosition, type ArchiveListing, type WalFile } from '../archive-contents/listing.ts';
import type { ServerWalState } from '../required-wal.ts';
import type { StandbyNote } from '../archive-contents/standby-notes.ts';
import { listNeededBackups, listUnlabelledWarnings, type BackupFacts } from './needed-backups.ts';

/**
 * A reason to retain all WAL from the position `place` on. `place`: a segment's name without its timeline, 16
 * hexadecimal digits.
 */
export type RetentionReason = {
  readonly by: 'age' | 'backup' | 'running backup' | 'standby' | 'restart' | 'slot' | 'server';
  readonly why: string;
  readonly place: string;
};

export type PruningFacts = BackupFacts & {
  readonly server: ServerWalState;
  readonly notes: readonly StandbyNote[];
  /**
   * The name of this node, the primary. `notes` has the oldest WAL that each standby needs. This node's own entry is
   * ignored, because the entry dates from the time when this node was a standby.
   */
  readonly node: string;
  readonly nowMs: number;
};

export type RetentionLimits = { readonly keepDays: number; readonly standbyDays: number };

/** The decision of `cfha wal prune`: which files are removed and which are retained, or why pruning is refused. */
export type PruningDecision =
  | { readonly refused: string }
  | {
      readonly remove: readonly WalFile[];
      /** The names of unfinished copies that are older than an hour, and are to be removed. */
      readonly parts: readonly string[];
      readonly kept: readonly WalFile[];
      /** The reasons to retain WAL, sorted so that the reason for the oldest WAL comes first. */
      readonly holds: readonly RetentionReason[];
      readonly warnings: readonly string[];
    };

const dayMs = 86_400_000;
/**
 * An unfinished copy in the archive can be removed after this time (one hour), because copying a WAL file never takes
 * that long.
 */
const maxUnfinishedMs = 3_600_000;
/** The position before all WAL. A retention reason with this position prevents the removal of any WAL. */
export const lowestWalPosition = '0'.repeat(16);

/** Selects the files before the oldest WAL that any reason retains. Timeline history files are never removed. */
export function selectFilesToPrune(found: PruningFacts, limits: RetentionLimits): PruningDecision {
  const { listing, server, nowMs } = found;
  const newer = listing.files.find(({ wal }) => wal.timeline > server.timeline);
  if (newer !== undefined)
    return {
      refused: `the archive has ${newer.name}, but this server is on timeline ${server.timeline}: another server has been promoted, and only that server may prune the archive`,
    };
  const holds = findRetentionReasons(found, limits).sort((a, b) => a.place.localeCompare(b.place));
  const floor = holds[0]?.place ?? lowestWalPosition;
  const isRemovable = (file: WalFile): boolean => file.wal.kind !== 'history' && getWalPosition(file) < floor;
  return {
    remove: listing.files.filter(isRemovable),
    parts: listing.parts.filter(({ at }) => nowMs - at > maxUnfinishedMs).map(({ name }) => name),
    kept: listing.files.filter((file) => !isRemovable(file)),
    holds,
    warnings: listBackupWarnings(found, nowMs - limits.keepDays * dayMs),
  };
}

function listBackupWarnings(found: PruningFacts, since: number): string[] {
  const needed = listNeededBackups(found, since);
  return found.catalog.backups.length > 0 || needed.length > 0
    ? listUnlabelledWarnings(needed, since)
    : ['the archive records no base backup (NAME.backup): WAL alone cannot restore a database'];
}

/** Returns the name of the segment with this LSN, without a timeline. */
export function formatWalPosition(lsn: Lsn, { segmentBytes }: ServerWalState): string {
  return buildSegmentName(0, lsn, segmentBytes).slice(8);
}

function findRetentionReasons(found: PruningFacts, { keepDays, standbyDays }: RetentionLimits): RetentionReason[] {
  const { listing, server, notes, node, nowMs } = found;
  const place = (from: Lsn | undefined) => (from === undefined ? lowestWalPosition : formatWalPosition(from, server));
  const since = nowMs - keepDays * dayMs;
  const others = notes.filter((note) => note.node !== node && nowMs - note.at < standbyDays * dayMs);
  return [
    ...listAgeRetentionReasons(listing, since, keepDays),
    ...listBackupRetentionReasons(found, since),
    ...found.catalog.backups.map(({ id, end }) => ({
      by: 'backup' as const,
      why: `base backup ${id}`,
      place: place(end - 1n),
    })),
    ...found.catalog.unreadable.map((folder) => ({
      by: 'backup' as const,
      why: `${folder} is unreadable: see cfha backup check`,
      place: lowestWalPosition,
    })),
    ...(server.backups > 0
      ? [
          {
            by: 'running backup' as const,
            why: 'a base backup is running: nothing is removed until it ends',
            place: lowestWalPosition,
          },
        ]
      : []),
    ...server.standbys.map((need) => ({
      by: 'standby' as const,
      why: `standby ${need.who}${need.from === undefined ? ' has not yet reported an LSN' : ''}`,
      place: place(need.from),
    })),
    ...others.map((note) => ({
      by: 'restart' as const,
      why: `standby ${note.node} needs this WAL after a restart, as reported at ${new Date(note.at).toISOString()}`,
      place: place(note.from),
    })),
    ...server.slots.map((need) => ({
      by: 'slot' as const,
      why: `replication slot ${need.who}`,
      place: place(need.from),
    })),
    { by: 'server', why: 'the primary’s own last checkpoint', place: place(server.restart) },
  ];
}

/**
 * Returns the reason to retain recent WAL: the first segment archived within `keepDays`, and all later segments
 * regardless of their age.
 */
function listAgeRetentionReasons({ files }: ArchiveListing, since: number, keepDays: number): RetentionReason[] {
  const first = files.find((file) => isSegmentFile(file) && file.at >= since);
  return first === undefined
    ? []
    : [{ by: 'age', why: `younger than ${keepDays} ${keepDays === 1 ? 'day' : 'days'}`, place: getWalPosition(first) }];
}

/** Returns the reason to retain WAL for the base backups that have a backup history file (NAME.backup). */
function listBackupRetentionReasons(found: PruningFacts, since: number): RetentionReason[] {
  const [first] = listNeededBackups(found, since);
  return first === undefined
    ? []
    : [
        {
          by: 'backup',
          why: `base backup ${first.name}, finished ${new Date(first.at).toISOString()}`,
          place: getWalPosition(first),
        },
      ];
}

/** Returns the names of the first and the last segment of these files, as text. */
export function formatSegmentRange(files: readonly WalFile[]): string {
  const segments = files.filter(isSegmentFile);
  const first = segments[0]?.name;
  const last = segments.at(-1)?.name;
  return first === undefined ? 'none' : first === last ? first : `${first} … ${last ?? ''}`;
}
