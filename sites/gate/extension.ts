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
  const apply = createGrantApplier((readGrantedMs) => extendOpenGate(site, readGrantedMs));
  return setInterval(() => {
    if (isExtensionDue(readOpenUntilMs() - monotonicMs(), leaseMs))
      requestExtension(site).then(apply).catch(logFailure);
  }, calculateExtensionPauseMs(leaseMs)).unref();
}

/** Applies one grant at a time. Of those that arrive meanwhile, the latest follows at once. */
export function createGrantApplier(
  extend: (readGrantedMs: () => number) => Promise<void>,
): (untilMs?: number) => Promise<void> {
  let grantedMs = 0;
  let triedMs = 0;
  let isBusy = false;
  return async (untilMs = 0) => {
    grantedMs = Math.max(grantedMs, untilMs);
    if (isBusy) return;
    isBusy = true;
    try {
      while (triedMs < grantedMs) {
        triedMs = grantedMs;
        await extend(() => (triedMs = grantedMs));
      }
    } finally {
      isBusy = false;
    }
  };
}

async function requestExtension(site: Site): Promise<number | undefined> {
  const permit = readPermit();
  // The watch logs the problems of voters. Here, a disk that hangs would hold up the barrier.
  return 'withdrawn' in permit ? undefined : renewLease({ ...site, log: () => undefined }, permit.epoch);
}
