// Decides when a fence device is tested again, and how long a result counts. Times are on the monotonic clock. Pure.
import type { DeviceTest } from '../../../status/facts/topics/fencing.ts';

/**
 * `circumstances`: a text that changes with anything that could change the result. `failures`: how many tests in a row
 * have failed.
 */
export type LastTest = {
  readonly result: DeviceTest;
  readonly endedMs: number;
  readonly circumstances: string;
  readonly failures: number;
  /** The duration of the last successful test. */
  readonly latestMs?: number | undefined;
  /** That of the faster of the last two, which depends less on this node's load. */
  readonly fastestMs?: number | undefined;
  /** True if this node is the primary now. No failover depends on its tests, so they are rarer. */
  readonly isPrimary?: boolean;
  readonly wasReachable?: boolean;
  /** The longest time in which the device has cut the power in a real fencing, by estimate. */
  readonly offSeconds?: number | undefined;
};

const minuteMs = 60_000;
/** The time that a due test has to start and end, before the last success expires. */
export const graceMs = minuteMs;

/** An agent needs many seconds of processor time for a large vCenter. So tests take at most a twentieth of the time. */
function calculateIntervalMs({ fastestMs = 0, isPrimary = false }: LastTest): number {
  return Math.max(isPrimary ? 10 : 1, Math.ceil((20 * fastestMs) / minuteMs)) * minuteMs;
}

function calculateWatchedIntervalMs({ fastestMs = 0, isPrimary = false }: LastTest): number {
  return Math.max(isPrimary ? minuteMs : 15_000, 2 * fastestMs);
}

export const calculateMaxAgeMs = (last: LastTest): number => calculateIntervalMs(last) + graceMs;

/**
 * The delays after failed tests grow, because frequent logins with a wrong password would lock the device's account.
 */
const retryDelaysMs = [10_000, 180_000, 600_000, 3_600_000];

/** `askedMs`: when `cfha status` last ran on this node, which shortens the interval. */
type Present = { readonly nowMs: number; readonly askedMs: number; readonly circumstances: string };

export function isTestDue(last: LastTest | undefined, { nowMs, askedMs, circumstances }: Present): boolean {
  if (last?.circumstances !== circumstances) return true;
  const usualMs = askedMs > last.endedMs ? calculateWatchedIntervalMs(last) : calculateIntervalMs(last);
  return nowMs - last.endedMs >= (retryDelaysMs.slice(0, last.failures).at(-1) ?? usualMs);
}

/** A failure counts until a test succeeds. A success expires. */
export function isCurrent(last: LastTest, nowMs: number): boolean {
  return last.failures > 0 || nowMs - last.endedMs <= calculateMaxAgeMs(last);
}

type Tally = Pick<LastTest, 'failures' | 'latestMs' | 'fastestMs'>;

export function addToTally(
  { on, failure }: DeviceTest,
  tookMs: number,
  { failures, latestMs, fastestMs }: Tally = { failures: 0 },
): Tally {
  return {
    failures: failure === undefined ? 0 : failures + 1,
    ...(on.length === 0
      ? { latestMs, fastestMs }
      : { latestMs: tookMs, fastestMs: Math.min(tookMs, latestMs ?? Infinity) }),
  };
}
