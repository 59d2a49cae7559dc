// The time limits of a site's checks, and the distance that they allow.
import { calculateLeaseMs, calculateRequestTimeoutMs } from './majority.ts';

type Timing = { readonly failover: { readonly interval: number; readonly failures: number } };

/**
 * Returns how long a site waits for one answer of PostgreSQL, in ms. A primary can still renew its lease after a query
 * has timed out.
 */
export function calculateQueryTimeoutMs({ failover }: Timing): number {
  return Math.min(5000, Math.max(800, failover.interval * 800), calculateLeaseMs(failover) * 0.4);
}

/** Returns how long a whole login may take, in ms. With TLS and SCRAM, that is up to eight round trips. */
export const calculateLoginTimeoutMs = (timing: Timing): number => Math.min(5000, 4 * calculateQueryTimeoutMs(timing));

/**
 * Returns the longest round trip, in ms, that leaves a quarter of each time limit for the work. `vote`: to a voter.
 * `check`: to a server.
 */
export function calculateLongestRoundTrips(timing: Timing): Readonly<Record<'vote' | 'check', number>> {
  return {
    vote: (0.75 * calculateRequestTimeoutMs(calculateLeaseMs(timing.failover))) / 3,
    check: (0.75 * calculateLoginTimeoutMs(timing)) / 8,
  };
}
