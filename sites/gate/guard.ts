// `cfha sites guard`: the service that keeps the barrier raised unless the gate's record shows a running lease. The
// guard waits for no lock, no server and no other host. So nothing that holds up the watch holds up the guard.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../lib/host/clock.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { notifyWatchdog } from '../../lib/host/processes/systemd.ts';
import type { Site } from '../config/site.ts';
import { liftBarrier, raiseBarrier } from './barrier.ts';
import { isRecordedOpen } from './deadline.ts';
import { startExtensions } from './extension.ts';
import { awaitSafeRestart, buildRestartSigns } from './guard-restart.ts';
import { announceGuardRestart, forgetGuardRestart, guardRoundMs, recordGuardRound } from './guard-unit.ts';
import { terminateClientBackends } from './clients.ts';

const pollMs = 50;

export async function guardSite(site: Site, stopping: () => boolean): Promise<0> {
  const extending = startExtensions(site);
  forgetGuardRestart();
  await keepBarrier(site, stopping);
  // The barrier is kept while a restart waits.
  let mayEnd = false;
  await Promise.all([keepBarrier(site, () => mayEnd), prepareEnd(site).finally(() => (mayEnd = true))]);
  clearInterval(extending);
  return 0;
}

/** Returns when the guard may end. If systemd does not answer, the end counts as a stop. */
async function prepareEnd(site: Site): Promise<void> {
  const isLeased = (): boolean => site.spec.witnesses !== undefined && isRecordedOpen();
  if (await awaitSafeRestart(buildRestartSigns(site, isLeased))) announceGuardRestart();
}

async function keepBarrier(site: Site, stopping: () => boolean): Promise<void> {
  let lastProblem: string | undefined;
  let mayHaveClients = true;
  while (!stopping()) {
    const wasOpen = isRecordedOpen();
    const problem: string | undefined = await enforceRecord(site, wasOpen, mayHaveClients);
    mayHaveClients = wasOpen || problem !== undefined;
    if (problem !== undefined && problem !== lastProblem) site.log(['ERROR', `The barrier has failed: ${problem}`]);
    lastProblem = problem;
    void notifyWatchdog(site.exec);
    await sleepWhile(
      () => isRecordedOpen() === wasOpen && !stopping(),
      problem === undefined ? guardRoundMs : 10 * pollMs,
    );
  }
}

async function sleepWhile(holds: () => boolean, longestMs: number): Promise<void> {
  const endMs = monotonicMs() + longestMs;
  while (holds() && monotonicMs() < endMs) await sleep(pollMs);
}

/**
 * Returns the cause of a failure. A lifting is not logged, because a disk that hangs would then hold up the next
 * raising.
 */
async function enforceRecord(site: Site, open: boolean, mayHaveClients: boolean): Promise<string | undefined> {
  try {
    await (open ? liftBarrier(site) : raiseBarrier(site));
    if (!open && mayHaveClients) await terminateClientBackends(site);
    recordGuardRound();
    return undefined;
  } catch (error) {
    if (error instanceof OperationalError) return error.message;
    throw error;
  }
}
