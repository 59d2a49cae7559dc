// The governor is the rule that allows maintenance only while the region has spare capacity. The same rule applies
// before a task (one VACUUM or REINDEX) starts and while it runs.
import type { MaintenanceSettings } from '../../../lib/jobs/settings.ts';
import { isInHours } from '../../../lib/units/time-window.ts';
import { formatSize } from '../../../lib/units/size.ts';
import { minSlotSafeBytes } from '../../../meta/status/warnings.ts';

export type RegionLoad = {
  /** The time of day, such as `03:10`. */
  readonly time: string;
  /** Why a failover would fail now; undefined if no such problem is known. */
  readonly failoverProblem: string | undefined;
  readonly lagBytes: number;
  /** The number of WAL files that wait to be archived. */
  readonly archiveFiles: number;
  /** The bytes of WAL that can still be written before any slot is lost; undefined without a slot or a limit. */
  readonly safeBytes: number | undefined;
  /** The durations of the last commits that cfha has made to measure the commit latency, the newest last. */
  readonly commitsMs: readonly number[];
  /**
   * True if another session waits for a lock that the task holds or has requested. Clients would queue behind that
   * session.
   */
  readonly blocksSession: boolean;
};

/**
 * A task stops when a standby's lag exceeds this fraction of `max_lag_mb`. The rest of `max_lag_mb` is a margin for the
 * WAL that the task writes between two checks of the lag.
 */
const lagLimitFraction = 0.5;

/** The reason for stopping a VACUUM, REINDEX or DROP INDEX that blocks a client. */
export const blockedSessionObstacle = 'another session waits for a lock on the table';

/** Returns why no task is allowed to run now; undefined if nothing prevents a task. */
export function findObstacle(load: RegionLoad, limits: MaintenanceSettings): string | undefined {
  const { failoverProblem = '', lagBytes, archiveFiles, safeBytes = Infinity } = load;
  const slowCommits = load.commitsMs.slice(-3).filter((ms) => ms > limits.max_commit_ms);
  const rules = [
    [!isInWindow(load.time, limits.window), 'the time is outside maintenance.window'],
    [failoverProblem !== '', `a failover would not work: ${failoverProblem}`],
    [
      lagBytes > lagLimitFraction * limits.max_lag_mb * 1024 ** 2,
      `a standby has ${formatSize(lagBytes)} to replay (maintenance.max_lag_mb)`,
    ],
    [
      archiveFiles > limits.max_archive_files,
      `${archiveFiles} WAL files are waiting to be archived (maintenance.max_archive_files)`,
    ],
    [safeBytes < minSlotSafeBytes, 'a replication slot is close to max_slot_wal_keep_size'],
    [slowCommits.length === 3, `commits take more than ${limits.max_commit_ms} ms (maintenance.max_commit_ms)`],
    [load.blocksSession, blockedSessionObstacle],
  ] as const;
  return rules.find(([holds]) => holds)?.[1];
}

function isInWindow(time: string, window = '00:00-00:00'): boolean {
  return isInHours(time, window);
}

/** A directory in which a task will write `bytes`. */
export type Demand = { readonly path: string; readonly bytes: number };

export type FileSystemSpace = { readonly device: number; readonly freeBytes: number; readonly totalBytes: number };

/** A task leaves a tenth of each file system to the clients, but not more than this. */
const maxReserveBytes = 2 * 1024 ** 3;

/**
 * Returns which file system is too full; undefined if all have room. The demands on one file system add up. A full disk
 * fails the clients' writes, and a full disk of the WAL stops the server.
 */
export function findLackOfRoom(demands: readonly (Demand & FileSystemSpace)[]): string | undefined {
  for (const { path, device, freeBytes, totalBytes } of demands) {
    const bytes = demands.reduce((sum, one) => sum + (one.device === device ? one.bytes : 0), 0);
    const reserve = Math.min(maxReserveBytes, totalBytes / 10);
    const need = bytes > 0 ? `${formatSize(bytes)} and a reserve of` : 'a reserve of';
    if (freeBytes < bytes + reserve)
      return `${path} has ${formatSize(freeBytes)} free, but the task needs ${need} ${formatSize(reserve)}. Free up space there`;
  }
  return undefined;
}
