// Decides which backups expire. A restore must be able to reach every time in the last `keep_days` days on the current
// timeline, provided that a backup precedes that time. `cfha wal prune` retains all WAL from the oldest remaining
// backup on.
import type { Backup } from '../wal/archive-contents/backups.ts';
import { isInTimelineHistory, selectBackup, type Lineage, type StoreBackup } from './target.ts';

export const dayMs = 86_400_000;

/** `expired`: the IDs of the backups to remove, the newest first. */
type ExpiryPlan = { readonly expired: readonly string[] };

/** Returns some backups with all that they build on, in the order of `all`. */
export function addBases(some: readonly StoreBackup[], all: readonly StoreBackup[]): readonly StoreBackup[] {
  const bases = new Map(all.map(({ id, parent, basis }) => [id, basis ?? parent]));
  const ids = new Set(some.map(({ id }) => id));
  for (const id of ids) ids.add(bases.get(id) ?? id);
  return all.filter(({ id }) => ids.has(id));
}

/**
 * Returns the backups that no restore to a time after `sinceMs` needs. `unreadable`: the IDs of backups without a valid
 * backup.json. `cfha wal prune` removes no WAL while such a backup exists, because the WAL that the backup needs is
 * unknown. To let the pruning continue, an unreadable backup also expires if it is older than the oldest needed backup.
 */
export function planExpiry(
  { backups, unreadable }: { readonly backups: readonly Backup[]; readonly unreadable: readonly string[] },
  lineage: Lineage,
  sinceMs: number,
): ExpiryPlan {
  const first = selectBackup(backups, lineage, { kind: 'time', atMs: sinceMs });
  if (first === undefined) return { expired: [] };
  const needed = addBases(backups.slice(backups.indexOf(first)), backups);
  const isNeeded = (id: string): boolean => needed.some((one) => one.id === id || one.parent === id);
  // The expired backups are removed from newest to oldest, so an interrupted removal leaves no incremental backup
  // without its full backup.
  const older = [...unreadable.filter((id) => id < first.id), ...backups.map(({ id }) => id)].toReversed();
  return { expired: older.filter((id) => !isNeeded(id)) };
}

/**
 * Returns the IDs of a pair's backups after which missing WAL is no damage. An expired backup stays while its site is a
 * standby, but the primary prunes the WAL after it. A site that cannot read the other archive never has the WAL of the
 * other site's turn.
 */
export function listLeftBehind(
  { backups, lineage }: { readonly backups: readonly Backup[]; readonly lineage: Lineage },
  { sinceMs, seesOtherSite }: { readonly sinceMs: number; readonly seesOtherSite: boolean },
): readonly string[] {
  const { expired } = planExpiry({ backups, unreadable: [] }, lineage, sinceMs);
  const earlier = backups.filter(({ timeline }) => timeline !== lineage.timeline).map(({ id }) => id);
  return seesOtherSite ? earlier.filter((id) => expired.includes(id)) : earlier;
}

/** How far the clocks of two nodes may differ before a time counts as wrong. */
const clockToleranceMs = 3_600_000;

/** Returns true if a backup was taken while a clock ran ahead. The age of such a backup is unknown. */
export const isDatedAhead = ({ endedMs }: Backup, nowMs: number): boolean => endedMs > nowMs + clockToleranceMs;

/** Like `planExpiry`, for a clock that may have been wrong at any backup. `backups`: as from `orderBackups`. */
export function listExpiredByAge(
  catalog: { readonly backups: readonly Backup[]; readonly unreadable: readonly string[] },
  lineage: Lineage,
  { nowMs, keepDays }: { readonly nowMs: number; readonly keepDays: number },
): readonly string[] {
  const backups = correctEndTimes(catalog.backups, nowMs);
  return planExpiry({ ...catalog, backups }, lineage, nowMs - keepDays * dayMs).expired;
}

/**
 * One run removes the backups of at most this period. So a clock that runs ahead costs a day of backups, and not all of
 * them.
 */
const maxExpiredSpanMs = 1.5 * dayMs;

/** Returns those of the expired backups that one run may remove. `backups`: all, as from `orderBackups`. */
export function limitExpiry(
  expired: readonly string[],
  backups: readonly StoreBackup[],
  nowMs: number,
): readonly string[] {
  const dated = correctEndTimes(backups, nowMs).filter(({ id }) => expired.includes(id));
  // A backup stays as long as another builds on it, so the oldest one is not always the next to go.
  const next = dated.find(({ id }) => !backups.some(({ parent, basis = parent }) => basis === id));
  const spared = addBases(
    dated.filter(({ endedMs }) => endedMs > (next?.endedMs ?? 0) + maxExpiredSpanMs),
    backups,
  );
  return expired.filter((id) => !spared.some((one) => one.id === id));
}

/**
 * Returns the backups with times that rise, and that are not in the future. A doubtful time becomes the latest that is
 * possible.
 */
function correctEndTimes(backups: readonly Backup[], nowMs: number): readonly Backup[] {
  let latestMs = 0;
  return backups.map((backup, n) => {
    latestMs = Math.max(latestMs, backups.slice(n).find((one) => !isDatedAhead(one, nowMs))?.endedMs ?? nowMs);
    return { ...backup, endedMs: latestMs };
  });
}

/**
 * Returns the full backup on which an incremental backup can be based; undefined if no full backup has ended since
 * `sinceMs`.
 */
export function selectParentBackup(backups: readonly Backup[], lineage: Lineage, sinceMs: number): Backup | undefined {
  return backups.findLast(
    (one) => one.parent === undefined && one.endedMs > sinceMs && isInTimelineHistory(one, lineage),
  );
}
