// Lets systemd restart the guard without an outage, also together with the watch. Any other end of the guard raises the
// barrier.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../lib/host/clock.ts';
import { listJobsArgv, parseUnitJobs } from '../../lib/host/processes/systemd.ts';
import type { Site } from '../config/site.ts';
import { watchUnitName } from '../rules/host-files.ts';
import { runProgram } from '../site/programs.ts';
import { guardUnitName } from './guard-unit.ts';
import { permitMs, readPermit } from './permit.ts';

/** Well within the time that systemd gives the guard to stop. */
const longestWaitMs = 6000;

const watchStartArgv = [
  'systemctl',
  'show',
  '--property=ExecMainStartTimestampMonotonic',
  '--value',
  watchUnitName,
] as const;

export type RestartSigns = {
  readonly readJobs: () => Promise<ReadonlyMap<string, string>>;
  /** Whether clients depend on renewals of the lease. */
  readonly isLeased: () => boolean;
  /** When a watch has last renewed the lease, and when the present watch was started (monotonic clock). */
  readonly readRenewalMs: () => number;
  readonly readWatchStartMs: () => Promise<number>;
  readonly nowMs: () => number;
  readonly pause: () => Promise<unknown>;
};

export const buildRestartSigns = (site: Site, isLeased: () => boolean): RestartSigns => ({
  readJobs: async () => parseUnitJobs(await runProgram(site, listJobsArgv, 2)),
  isLeased,
  readRenewalMs: () => {
    const permit = readPermit();
    return 'untilMs' in permit ? permit.untilMs - permitMs : -Infinity;
  },
  readWatchStartMs: async () => Number(await runProgram(site, watchStartArgv, 2)) / 1000,
  nowMs: monotonicMs,
  pause: () => sleep(100),
});

/**
 * For a guard that has received the signal to stop: returns whether systemd starts it again at once. Before a restart,
 * waits for a renewal by a watch that is not restarting itself. So one of the two services always renews the lease.
 */
export async function awaitSafeRestart(signs: RestartSigns): Promise<boolean> {
  const beganMs = signs.nowMs();
  for (;;) {
    const renewedMs = signs.readRenewalMs();
    const jobs = await signs.readJobs();
    if (jobs.get(guardUnitName) !== 'restart') return false;
    if (!signs.isLeased() || signs.nowMs() - beganMs > longestWaitMs) return true;
    // The job of the watch's restart may have come and gone between two listings.
    if (renewedMs > beganMs && !jobs.has(watchUnitName) && renewedMs > (await signs.readWatchStartMs())) return true;
    await signs.pause();
  }
}
