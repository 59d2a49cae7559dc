// What the acknowledged writes of the bench's client say about an outage.
import { measureLongestGap } from '../../../../verify/measure/gaps.ts';

/**
 * `run` and `n` identify the row. `server`: the start time of the postmaster that took the write. `standbys`: those
 * that streamed from it at that moment.
 */
export type Write = Readonly<{ run: string; n: number; atMs: number; server: string; standbys: readonly string[] }>;

/** The last write on the server that had the fault, and the first one on another server. */
export type Takeover = Readonly<{ lastWriteMs: number; firstWriteMs: number }>;

export function findTakeover(writes: readonly Write[], server: string): Takeover | undefined {
  const last = writes.findLast((write) => write.server === server);
  const first = last && writes[writes.indexOf(last) + 1];
  return last && first && { lastWriteMs: last.atMs, firstWriteMs: first.atMs };
}

/**
 * Returns the seconds of the longest time without a write, from the last write before `sinceMs` to the last one of all.
 */
export function measureWait(writes: readonly Write[], sinceMs: number): number {
  const times = writes.map(({ atMs }) => atMs);
  const from = times.findLastIndex((atMs) => atMs <= sinceMs);
  return measureLongestGap(times.slice(Math.max(from, 0)), times.at(-1) ?? sinceMs);
}
