// Which backups stay. The promise: each time of the last `keep_days` on the present timeline can be restored, from the first backup on.
// `cfha wal prune` retains all WAL after each backup that stays.
import type { Backup } from '../../wal/archive-contents/backups.ts';
import { isOnLineage, selectBackup, type Lineage } from './target.ts';

export const dayMs = 86_400_000;

/** The IDs of the backups to remove, and the backups that must be intact before that: the first and the last that stay. */
export type Expiry = { readonly expired: readonly string[]; readonly mustBeIntact: readonly Backup[] };

/** `unreadable`: the IDs of backups without a description. Such a backup retains all WAL, so it expires with the readable ones of its time. */
export function planExpiry(
  { backups, unreadable }: { readonly backups: readonly Backup[]; readonly unreadable: readonly string[] },
  lineage: Lineage,
  sinceMs: number,
): Expiry {
  const first = selectBackup(backups, lineage, { kind: 'time', atMs: sinceMs });
  if (first === undefined) return { expired: [], mustBeIntact: [] };
  const needed = backups.slice(backups.indexOf(first));
  const isNeeded = (id: string): boolean => needed.some((one) => one.id === id || one.parent === id);
  // The newest goes first, so an interrupted removal leaves no backup without its parent.
  const older = [...unreadable.filter((id) => id < first.id), ...backups.map(({ id }) => id)].toReversed();
  const last = selectBackup(backups, lineage, { kind: 'latest' }) ?? first;
  return { expired: older.filter((id) => !isNeeded(id)), mustBeIntact: [first, last] };
}

/** Returns the full backup on which the next one may build; undefined if none has ended since `sinceMs`. */
export function selectParent(backups: readonly Backup[], lineage: Lineage, sinceMs: number): Backup | undefined {
  return backups.findLast((one) => one.parent === undefined && one.endedMs > sinceMs && isOnLineage(one, lineage));
}
