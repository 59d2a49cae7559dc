// Tests the storage of this node's server again and again: the data directory, pg_wal and each tablespace.
import { constants } from 'node:fs';
import { access, readdir, open } from 'node:fs/promises';
import { monotonicMs } from '../clock.ts';
import { noticeSeconds, type StorageCondition } from './storage-condition.ts';
import type { WriteCounter } from './write-counter.ts';
import { getErrorCode, ignoreMissing } from '../system-error.ts';

export type OwnStorage = {
  /** Tests each directory once. Returns only when the storage has answered, so a hang costs one thread. */
  readonly test: (data: string) => Promise<void>;
  readonly readCondition: () => StorageCondition;
  /** Returns the time from the end of the last trouble to the last completed test. */
  readonly readWorkingSeconds: () => number;
};

/** The call that has not returned yet. `progressMs`: when the count of its device's `writes` last changed. */
type Wait = { readonly path: string; readonly startMs: number; progressMs: number; writes: string | undefined };

/**
 * Changes a directory's access time and flushes it. That needs a journal commit and a flush of the device, or an answer
 * of the NFS server. The test needs no free space, and leaves no file for a backup to find. Returns the number of the
 * directory's device. Every call runs in a thread of the pool, so a hang leaves the event loop free. /
 */
async function flushDirectory(path: string): Promise<bigint> {
  await using handle = await open(path, constants.O_RDONLY | constants.O_DIRECTORY);
  const { dev, mtime } = await handle.stat({ bigint: true });
  await handle.utimes(new Date(), mtime);
  await handle.sync().catch((error: unknown) => {
    // Some network file systems cannot flush a directory. The file server has confirmed the change of the time.
    if (getErrorCode(error) !== 'EINVAL') throw error;
  });
  return dev;
}

export function watchOwnStorage(
  countWrites: WriteCounter,
  flush = flushDirectory,
  readClockMs = monotonicMs,
): OwnStorage {
  const devices = new Map<string, bigint | undefined>();
  let wait: Wait | undefined;
  let last: StorageCondition = { state: 'idle', seconds: 0, detail: '' };
  let troubleMs = readClockMs();
  let passedMs = 0;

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
    const nowMs = readClockMs();
    const writes = count(present.path);
    if (writes !== present.writes) present.progressMs = nowMs;
    present.writes = writes;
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
