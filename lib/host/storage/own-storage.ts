// Tests the storage of this node's server again and again: the data directory, pg_wal and each tablespace.
import { access, readdir } from 'node:fs/promises';
import { monotonicMs } from '../clock.ts';
import { flushDirectory } from './directory-flush.ts';
import { noticeSeconds, type StorageCondition } from './storage-condition.ts';
import type { WriteCounter } from './write-counter.ts';
import { ignoreMissing } from '../system-error.ts';

export type OwnStorage = {
  /** Tests each directory once. Returns only when the storage has answered, so a hang costs one thread. */
  readonly test: (data: string) => Promise<void>;
  readonly readCondition: () => StorageCondition;
  /** Returns the time from the end of the last trouble to the last completed test. */
  readonly readWorkingSeconds: () => number;
};

/** The call that has not returned yet. `progressMs`: when the count of its device's `writes` last changed. */
type Wait = { readonly path: string; readonly startMs: number; progressMs: number; writes: string | undefined };

export function watchOwnStorage(
  countWrites: WriteCounter,
  flush = flushDirectory,
  readClockMs = monotonicMs,
): OwnStorage {
  const devices = new Map<string, bigint | undefined>();
  let wait: Wait | undefined;
  let last: StorageCondition = { state: 'idle', seconds: 0, detail: '' };
  let [troubleMs, passedMs] = [readClockMs(), 0];

  const count = (path: string): string | undefined => {
    const device = devices.get(path);
    return device === undefined ? undefined : countWrites(device);
  };
  const timed = <T>(path: string, call: () => Promise<T>): Promise<T | undefined> => {
    wait = { path, startMs: readClockMs(), progressMs: readClockMs(), writes: count(path) };
    return call().catch(ignoreMissing);
  };
  const flushAll = async (data: string): Promise<'works' | 'idle'> => {
    // The directories of a stopped server may be unmounted or replaced at any time.
    if ((await timed(data, () => access(`${data}/postmaster.pid`).then(() => true))) !== true) return 'idle';
    const tablespaces = (await timed(data, () => readdir(`${data}/pg_tblspc`))) ?? [];
    for (const path of [data, `${data}/pg_wal`, ...tablespaces.map((name) => `${data}/pg_tblspc/${name}`)])
      devices.set(path, await timed(path, () => flush(path)));
    return 'works';
  };
  const judgeWait = (present: Wait): StorageCondition => {
    const [nowMs, writes] = [readClockMs(), count(present.path)];
    if (writes !== present.writes) [present.writes, present.progressMs] = [writes, nowMs];
    const secondsSince = (ms: number): number => Math.floor((nowMs - ms) / 1000);
    if (secondsSince(present.startMs) < noticeSeconds) return last;
    troubleMs = nowMs;
    return secondsSince(present.progressMs) < noticeSeconds
      ? { state: 'slow', seconds: secondsSince(present.startMs), detail: present.path }
      : { state: 'stalled', seconds: secondsSince(present.progressMs), detail: present.path };
  };
  return {
    test: async (data) => {
      try {
        last = { state: await flushAll(data), seconds: 0, detail: '' };
      } catch (error) {
        last = { state: 'failed', seconds: 0, detail: `${wait?.path ?? data}: ${(error as Error).message}` };
      }
      wait = undefined;
      if (last.state === 'works') passedMs = readClockMs();
      else troubleMs = readClockMs();
    },
    readCondition: () => (wait === undefined ? last : judgeWait(wait)),
    readWorkingSeconds: () => Math.max(0, passedMs - troubleMs) / 1000,
  };
}
