// Which backups stay. The promise: each time of the last `keep_days` on the present timeline can be restored, from the first backup on.
// `cfha wal prune` retains all WAL after each backup that stays.
import type { Backup } from '../../wal/archive-contents/backups.ts';
import { isOnLineage, selectBackup, type Lineage } from './target.ts';

export const dayMs = 86_400_000;

/** Returns the backups that no time since `sinceMs` needs. The newest comes first, so an interrupted removal leaves none without its parent. */
export function selectExpiredBackups(backups: readonly Backup[], lineage: Lineage, sinceMs: number): readonly Backup[] {
  const first = selectBackup(backups, lineage, { kind: 'time', atMs: sinceMs });
  if (first === undefined) return [];
  const needed = backups.slice(backups.indexOf(first));
  return backups.filter(({ id }) => !needed.some((one) => one.id === id || one.parent === id)).toReversed();
}

/** Returns the full backup on which the next one may build; undefined if none has ended since `sinceMs`. */
export function selectParent(backups: readonly Backup[], lineage: Lineage, sinceMs: number): Backup | undefined {
  return backups.findLast((one) => one.parent === undefined && one.endedMs > sinceMs && isOnLineage(one, lineage));
}
