// The guard extends a running lease whenever the watch is late with its renewal. The guard never opens a closed gate.
import { monotonicMs } from '../../lib/host/clock.ts';
import { formatErrorMessage } from '../../lib/host/system-error.ts';
import type { Site } from '../config/site.ts';
import { renewLease } from '../lease/lease.ts';
import { calculateHolderLeaseMs, calculateLeaseMs } from '../lease/majority.ts';
import { readOpenUntilMs } from './deadline.ts';
import { extendOpenGate } from './gate.ts';
import { readPermit } from './permit.ts';

/** Whether a lease runs, and the watch has not renewed it on time. `leftMs`: how long the gate stays open. */
export function isExtensionDue(leftMs: number, leaseMs: number): boolean {
  return leftMs > 0 && leftMs < calculateHolderLeaseMs(leaseMs) - leaseMs / 5;
}

/** Requests overlap, so that neither a long round trip nor a lost packet delays the next one. */
export const calculateExtensionPauseMs = (leaseMs: number): number => leaseMs / 12;

/** Returns the timer, which keeps no process alive. */
export function startExtensions(site: Site): NodeJS.Timeout {
  const leaseMs = calculateLeaseMs(site.spec.failover);
  const logFailure = (error: unknown): void =>
    site.log(['ERROR', `The guard has not extended the lease: ${formatErrorMessage(error)}`]);
  return setInterval(() => {
    if (isExtensionDue(readOpenUntilMs() - monotonicMs(), leaseMs)) extendLease(site).catch(logFailure);
  }, calculateExtensionPauseMs(leaseMs)).unref();
}

async function extendLease(site: Site): Promise<void> {
  const permit = readPermit();
  if ('withdrawn' in permit) return;
  // The watch logs the problems of voters. Here, a disk that hangs would hold up the barrier.
  const untilMs = await renewLease({ ...site, log: () => undefined }, permit.epoch);
  if (untilMs !== undefined) await extendOpenGate(site, untilMs);
}
