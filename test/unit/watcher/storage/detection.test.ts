import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { findNfsWrittenBytes, formatDeviceNumbers } from '../../../../lib/host/storage/write-counter.ts';
import { watchOwnStorage } from '../../../../lib/host/storage/own-storage.ts';
import { createStallTimer, doesCommitWait } from '../../../../watcher/storage/primary-wal.ts';

describe('the test of a node’s storage', () => {
  let data: string;
  beforeEach(() => {
    data = mkdtempSync(`${tmpdir()}/storage-`);
    mkdirSync(`${data}/pg_tblspc/16384`, { recursive: true });
    writeFileSync(`${data}/postmaster.pid`, '');
  });
  afterEach(() => rmSync(data, { recursive: true }));

  it('passes on a real directory, and leaves a stopped server alone', async () => {
    const storage = watchOwnStorage(() => undefined);
    await storage.test(data);
    expect(storage.readCondition().state).toBe('works');
    rmSync(`${data}/postmaster.pid`);
    await storage.test(data);
    expect(storage.readCondition().state).toBe('idle');
  });

  it('reports an error', async () => {
    const storage = watchOwnStorage(
      () => undefined,
      () => Promise.reject(new Error('EIO')),
    );
    await storage.test(data);
    expect(storage.readCondition()).toMatchObject({ state: 'failed', detail: `${data}: EIO` });
  });

  it('counts a tablespace’s stall from the last write that its device has completed', async () => {
    let [nowMs, writes] = [0, 'first'];
    const [reached, answer] = [Promise.withResolvers<undefined>(), Promise.withResolvers<bigint>()];
    const flush = (path: string): Promise<bigint> => {
      if (nowMs === 0 || !path.endsWith('16384')) return Promise.resolve(1n);
      reached.resolve(undefined);
      return answer.promise;
    };
    const storage = watchOwnStorage(
      () => writes,
      flush,
      () => nowMs,
    );
    await storage.test(data);
    nowMs = 1000;
    const testing = storage.test(data);
    await reached.promise;
    [nowMs, writes] = [61_000, 'second'];
    expect(storage.readCondition()).toMatchObject({ state: 'slow', seconds: 60 });
    nowMs = 70_000;
    expect(storage.readCondition()).toEqual({ state: 'stalled', seconds: 9, detail: `${data}/pg_tblspc/16384` });
    nowMs = 71_000;
    answer.resolve(1n);
    await testing;
    expect([storage.readCondition().state, storage.readWorkingSeconds()]).toEqual(['works', 1]);
  });
});

it.each([
  ['hangs', { waits: true, hangs: true, step: 0 }, [0, 0, 14, 24]],
  ['has unflushed WAL, and admits no commit', { waits: true, hangs: false, step: 0 }, [0, 0, 0, 0, 0, 0]],
  ['is slow', { waits: true, hangs: true, step: 1 }, [0, 0, 0, 0]],
  ['is idle, or waits for a standby', { waits: false, hangs: true, step: 0 }, [0, 0, 0, 0]],
])('times the WAL of a primary that %s', async (_, { waits, hangs, step }, wanted) => {
  const seen: number[] = [];
  const measure = createStallTimer(
    () => Promise.resolve(hangs),
    () => seen.length * 10_000,
  );
  while (seen.length < wanted.length) seen.push(await measure({ flushed: seen.length * step, waits }));
  expect(seen).toEqual(wanted);
});

it('repeats a commit that proves nothing, and counts from the one that waits', async () => {
  let [nowMs, seconds] = [0, 0];
  const tried: number[] = [];
  const measure = createStallTimer(
    () => Promise.resolve(tried.push(nowMs / 1000) === 5),
    () => nowMs,
  );
  for (; nowMs <= 66_000; nowMs += 2000) seconds = await measure({ flushed: 1, waits: true });
  expect([tried, seconds]).toEqual([[4, 8, 16, 32, 64], 6]);
});

it.each([
  ['commit', 'Query read timeout', true],
  ['commit', 'Connection terminated unexpectedly', false],
  ['login', 'timeout expired', false],
])('takes a %s that ends with "%s" as a proof: %s', async (step, message, isProof) => {
  const fail = () => Promise.reject(new Error(message));
  const session = { query: fail, end: () => undefined, destroy: () => undefined };
  const logged: string[] = [];
  expect(
    await doesCommitWait(step === 'login' ? fail : () => Promise.resolve(session), (line) => logged.push(line)),
  ).toBe(isProof);
  expect(logged).toHaveLength(isProof ? 0 : 1);
});

it('finds the kernel’s counts of writes', () => {
  const mount = (path: string, written: number) =>
    `device nas:/x mounted on ${path} with fstype nfs4 statvers=1.1\n\tage:\t5\n\tbytes:\t1 2 3 4 5 ${written} 7 8 \n`;
  expect(findNfsWrittenBytes(mount('/data', 60) + mount('/data2', 61), '/data')).toBe('60');
  expect(formatDeviceNumbers(0x11032cn)).toBe('259:300');
});
