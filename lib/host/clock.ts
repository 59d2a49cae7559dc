// Reads the monotonic clock and the time of day. Durations and time limits use the monotonic clock, which neither an administrator nor NTP
// can change.

/** Returns the milliseconds since a fixed time during this boot, the same for all processes (CLOCK_MONOTONIC). */
export function monotonicMs(): number {
  return Number(process.hrtime.bigint() / 1000n) / 1000;
}

/** Returns the milliseconds since 1970, for times that are printed, stored, or compared with stored times. This clock may jump. */
export function timeOfDayMs(): number {
  return Date.now();
}
