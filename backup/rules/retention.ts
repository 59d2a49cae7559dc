// Decides which backups expire. A restore must be able to reach every time in the last `keep_days` days on the current timeline, provided
// that a backup precedes that time. `cfha wal prune` retains all WAL from the oldest remaining backup on.
import type { Backup } from '../../wal/archive-contents/backups.ts';
import { isInTimelineHistory, selectBackup, type Lineage } from './target.ts';

export const dayMs = 86_400_000;

/**
 * `expired`: the IDs of the backups to remove. `mustBeIntact`: the oldest and the newest remaining backup, which the caller must verify
 * before it removes any backup.
 */
export type ExpiryPlan = { readonly expired: readonly string[]; readonly mustBeIntact: readonly Backup[] };

/**
 * Returns the backups that no restore to a time after `sinceMs` needs. `unreadable`: the IDs of backups without a valid backup.json.
 * `cfha wal prune` removes no WAL while such a backup exists, because the WAL that the backup needs is unknown. To let the pruning
 * continue, an unreadable backup also expires if it is older than the oldest needed backup.
 */
export function planExpiry(
  { backups, unreadable }: { readonly backups: readonly Backup[]; readonly unreadable: readonly string[] },
  lineage: Lineage,
  sinceMs: number,
): ExpiryPlan {
  const first = selectBackup(backups, lineage, { kind: 'time', atMs: sinceMs });
  if (first === undefined) return { expired: [], mustBeIntact: [] };
  const needed = backups.slice(backups.indexOf(first));
  const isNeeded = (id: string): boolean => needed.some((one) => one.id === id || one.parent === id);
  // The expired backups are removed from newest to oldest, so an interrupted removal leaves no incremental backup without its full backup.
  const older = [...unreadable.filter((id) => id < first.id), ...backups.map(({ id }) => id)].toReversed();
  const last = selectBackup(backups, lineage, { kind: 'latest' }) ?? first;
  return { expired: older.filter((id) => !isNeeded(id)), mustBeIntact: [first, last] };
}

/** How far the clocks of two nodes may differ before a time counts as wrong. */
const clockToleranceMs = 3_600_000;

/** Returns true if a backup was taken while a clock ran ahead. The age of such a backup is unknown. */
export const isDatedAhead = ({ endedMs }: Backup, nowMs: number): boolean => endedMs > nowMs + clockToleranceMs;

/** One run removes the backups of at most this period. So a clock that runs ahead costs a day of backups, and not all of them. */
const maxExpiredSpanMs = 1.5 * dayMs;

/** Like `planExpiry`, for a clock that may be wrong now, or may have been wrong at any backup. `backups`: as from `orderBackups`. */
export function planCautiousExpiry(
  catalog: { readonly backups: readonly Backup[]; readonly unreadable: readonly string[] },
  lineage: Lineage,
  { nowMs, keepDays }: { readonly nowMs: number; readonly keepDays: number },
): ExpiryPlan {
  const backups = correctEndTimes(catalog.backups, nowMs);
  const usable = backups.filter((one) => isInTimelineHistory(one, lineage));
  // A full backup stays until its last incremental one expires, so the oldest backup is not always the next to expire.
  const oldestMs = usable.find(({ id }) => !usable.some(({ parent }) => parent === id))?.endedMs ?? 0;
  const limitMs = usable.find(({ endedMs }) => endedMs > oldestMs + maxExpiredSpanMs)?.endedMs ?? Infinity;
  return planExpiry({ ...catalog, backups }, lineage, Math.min(nowMs - keepDays * dayMs, limitMs));
}

/** Returns the backups with times that rise, and that are not in the future. A doubtful time becomes the latest that is possible. */
function correctEndTimes(backups: readonly Backup[], nowMs: number): readonly Backup[] {
  let latestMs = 0;
  return backups.map((backup, n) => {
    latestMs = Math.max(latestMs, backups.slice(n).find((one) => !isDatedAhead(one, nowMs))?.endedMs ?? nowMs);
    return { ...backup, endedMs: latestMs };
  });
}

/** Returns the full backup on which an incremental backup can be based; undefined if no full backup has ended since `sinceMs`. */
export function selectParentBackup(backups: readonly Backup[], lineage: Lineage, sinceMs: number): Backup | undefined {
  return backups.findLast(
    (one) => one.parent === undefined && one.endedMs > sinceMs && isInTimelineHistory(one, lineage),
  );
}
