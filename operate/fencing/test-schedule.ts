// Decides when a fence device is tested again, and how long a result counts. Times are on the monotonic clock. Pure.
import { maxTestAgeSeconds, type DeviceTest } from './topics.ts';

/** `circumstances`: a text that changes with anything that could change the result. `failures`: how many tests in a row have failed. */
export type LastTest = {
  readonly result: DeviceTest;
  readonly endedMs: number;
  readonly circumstances: string;
  readonly failures: number;
  readonly wasReachable?: boolean;
};

/** The same as the interval of Pacemaker's own monitor of a device. */
const intervalMs = 60_000;
/** The interval while an administrator reads the status on this node. */
const watchedIntervalMs = 15_000;
/** The delays after failed tests. They grow, because frequent logins with a wrong password would lock the device's account. */
const retryDelaysMs = [10_000, 180_000, 600_000, 3_600_000];

/** `askedMs`: when `cfha status` last ran on this node. */
type Present = { readonly nowMs: number; readonly askedMs: number; readonly circumstances: string };

export function isTestDue(last: LastTest | undefined, { nowMs, askedMs, circumstances }: Present): boolean {
  if (last?.circumstances !== circumstances) return true;
  const usualMs = askedMs > last.endedMs ? watchedIntervalMs : intervalMs;
  return nowMs - last.endedMs >= (retryDelaysMs.slice(0, last.failures).at(-1) ?? usualMs);
}

/** A failure counts until a test succeeds. A success expires. */
export function isCurrent({ failures, endedMs }: LastTest, nowMs: number): boolean {
  return failures > 0 || nowMs - endedMs <= maxTestAgeSeconds * 1000;
}

export function countFailures({ failure }: DeviceTest, last: LastTest | undefined): number {
  return failure === undefined ? 0 : (last?.failures ?? 0) + 1;
}
