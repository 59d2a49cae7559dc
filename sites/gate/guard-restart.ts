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

export type RestartSigns = {
  readonly readJobs: () => Promise<ReadonlyMap<string, string>>;
  /** Whether clients depend on renewals of the lease. */
  readonly isLeased: () => boolean;
  readonly hasWatchRenewedSince: (sinceMs: number) => boolean;
  readonly nowMs: () => number;
  readonly pause: () => Promise<unknown>;
};

export const buildRestartSigns = (site: Site, isLeased: () => boolean): RestartSigns => ({
  readJobs: async () => parseUnitJobs(await runProgram(site, listJobsArgv, 2)),
  isLeased,
  hasWatchRenewedSince: (sinceMs) => {
    const permit = readPermit();
    return 'untilMs' in permit && permit.untilMs - permitMs > sinceMs;
  },
  nowMs: monotonicMs,
  pause: () => sleep(100),
});

/**
 * For a guard that has received the signal to stop: returns whether systemd starts it again at once. Before a restart,
 * waits for a renewal by a watch that is not restarting itself. So one of the two services always renews the lease.
 */
export async function awaitSafeRestart(signs: RestartSigns): Promise<boolean> {
  const beganMs = signs.nowMs();
  for (let sinceMs = beganMs; ; await signs.pause()) {
    const jobs = await signs.readJobs();
    if (jobs.get(guardUnitName) !== 'restart') return false;
    if (jobs.has(watchUnitName)) sinceMs = signs.nowMs();
    if (!signs.isLeased() || signs.hasWatchRenewedSince(sinceMs) || signs.nowMs() - beganMs > longestWaitMs)
      return true;
  }
}
