// Reads the monotonic clock and the time of day. Durations and time limits use the monotonic clock, which neither an
// administrator nor NTP can change.
import { setTimeout as sleep } from 'node:timers/promises';

/** Returns the milliseconds since a fixed time during this boot, the same for all processes (CLOCK_MONOTONIC). */
export function monotonicMs(): number {
  return Number(process.hrtime.bigint() / 1000n) / 1000;
}

/**
 * Returns the milliseconds since 1970, for times that are printed, stored, or compared with stored times. This clock
 * may jump.
 */
export function timeOfDayMs(): number {
  return Date.now();
}

/** Returns undefined after that time, while the work continues. */
export function waitAtMost<T>(ms: number, work: Promise<T>): Promise<T | undefined> {
  return Promise.race([work, sleep(ms, undefined, { ref: false })]);
}

/** Asks `holds` every `pollMs` until it returns true, and a last time after `seconds`. Returns its last answer. */
export async function waitUntil(
  holds: () => boolean | Promise<boolean>,
  seconds: number,
  pollMs = 250,
): Promise<boolean> {
  const endMs = monotonicMs() + seconds * 1000;
  while (monotonicMs() < endMs) {
    if (await holds()) return true;
    await sleep(pollMs);
  }
  return holds();
}

/** Prints a host's time in ns. A plain program has a short round trip, which keeps the error of a comparison small. */
export const clockArgv = ['date', '+%s%N'] as const;
