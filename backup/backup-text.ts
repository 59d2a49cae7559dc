// Formats a backup for the output of `cfha backup`.
import { formatLsn } from '../lib/postgres/wal/lsn.ts';
import { formatSize } from '../lib/units/size.ts';
import type { Backup } from './wal/archive-contents/backups.ts';
import { formatTime, isInTimelineHistory, type Lineage } from './rules/target.ts';

export function buildBackupJson(backup: Backup, lineage: Lineage): object {
  const { id, parent = null, endedMs, timeline, end, bytes } = backup;
  return {
    id,
    parent,
    ended: new Date(endedMs).toISOString(),
    timeline,
    end_lsn: formatLsn(end),
    bytes,
    abandoned: !isInTimelineHistory(backup, lineage),
  };
}

/**
 * Returns the end time of a backup, rounded up to a second, so that a restore to the printed time can use this backup.
 */
export const formatEndTime = ({ endedMs }: Backup): string => formatTime(Math.ceil(endedMs / 1000) * 1000);

export function formatBackup(backup: Backup, lineage: Lineage): string {
  const { id, parent, timeline, bytes } = backup;
  const columns = [
    id,
    parent === undefined ? 'full       ' : 'incremental',
    `ended ${formatEndTime(backup)}`,
    formatSize(bytes),
    `timeline ${timeline}`,
  ];
  return `${columns.join('  ')}${isInTimelineHistory(backup, lineage) ? '' : ' (abandoned)'}`;
}
