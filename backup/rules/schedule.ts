// Decides what the hourly backup timer does on a node. Every node has the timer, so after a failover each node does the
// work of its new role.
import type { BackupSettings } from '../../lib/jobs/settings.ts';
import type { JobResult } from '../../meta/job-results.ts';
import type { Backup } from '../wal/archive-contents/backups.ts';
import { dayMs } from './retention.ts';

export type ScheduleFacts = {
  readonly node: string;
  readonly primary: string | undefined;
  /** The standbys that stream, in the same order on all nodes. */
  readonly standbys: readonly string[];
  /** The newest result of the backup and of the restore proof (a trial restore), among all nodes. */
  readonly backup: JobResult | undefined;
  readonly proof: JobResult | undefined;
  /** True if a failover has cut all backups off from the primary's timeline. */
  readonly isCutOff: boolean;
  readonly nowMs: number;
};

/**
 * What this node must do now: take a backup, write the hourly marker row (../markers.ts), or run a trial restore
 * (`proof`).
 */
export type DueWork = Readonly<Record<'backup' | 'marker' | 'proof', boolean>>;

export function findDueWork(
  { node, primary, standbys: [standby], backup, proof, isCutOff, nowMs }: ScheduleFacts,
  { from, hour }: Pick<BackupSettings, 'from' | 'hour'>,
): DueWork {
  const source = from === 'standby' ? (standby ?? primary) : primary;
  return {
    backup: node === source && (isCutOff || isBackupDue(backup, findLastStartOfHour(hour, nowMs))),
    marker: node === primary,
    proof: node === standby && isTrialRestoreDue(proof, nowMs),
  };
}

/** Returns true unless the last backup has succeeded since `dueMs`, the last scheduled time. */
function isBackupDue(last: JobResult | undefined, dueMs: number): boolean {
  return last === undefined || last.problem !== undefined || last.succeededAt * 1000 < dueMs;
}

/** A trial restore is repeated a week after a success, and a day after a failure. */
function isTrialRestoreDue(last: JobResult | undefined, nowMs: number): boolean {
  return last === undefined || nowMs - last.endedAt * 1000 >= (last.problem === undefined ? 7 : 1) * dayMs;
}

/** Returns the last time at which the clock showed `hour`:00 in the time zone of this host, in ms since 1970. */
function findLastStartOfHour(hour: number, nowMs: number): number {
  const time = new Date(nowMs);
  return time.setHours(hour, 0, 0, 0) <= nowMs ? time.getTime() : time.setDate(time.getDate() - 1);
}

/** Up to this size of all backups, the daily check reads them all. At 200 MB/s, that takes 45 minutes. */
const maxDailyBytes = 500 * 1024 ** 3;

/** Returns true if the daily job reads only some of these backups. */
export const isLargeStore = (backups: readonly Backup[]): boolean =>
  backups.length > 2 && backups.reduce((sum, { bytes }) => sum + bytes, 0) > maxDailyBytes;

/**
 * Returns the backup that the daily check of a large store reads; undefined if the check reads all. Each backup is
 * verified when it is new, and again before an older one expires. So the check reads the backup in the middle of the
 * period.
 */
export function selectDailyPart(backups: readonly Backup[]): Backup | undefined {
  return isLargeStore(backups) ? backups[Math.floor((backups.length - 1) / 2)] : undefined;
}
