import { expect, it } from '@jest/globals';
import { parseUnitJobs } from '../../../../lib/host/processes/systemd.ts';
import { awaitSafeRestart } from '../../../../sites/gate/guard-restart.ts';

const formatJob = (unit: string, job: string): string => ` 812 cfha-global-${unit}.service  ${job} running\n`;
const restart = formatJob('guard', 'restart');

/** Returns the answer, and after how many ms it came. `renewalsMs`: when a watch renews the lease. */
async function play(
  listJobs: (nowMs: number) => string,
  renewalsMs: readonly number[],
  isLeased = true,
  watchStartMs = -9000,
) {
  let nowMs = 0;
  const isRestart = await awaitSafeRestart({
    readJobs: () => Promise.resolve(parseUnitJobs(listJobs(nowMs))),
    isLeased: () => isLeased,
    readRenewalMs: () => Math.max(...renewalsMs.filter((atMs) => atMs <= nowMs)),
    readWatchStartMs: () => Promise.resolve(watchStartMs),
    nowMs: () => nowMs,
    pause: () => Promise.resolve((nowMs += 100)),
  });
  return [isRestart, nowMs];
}

it.each([formatJob('guard', 'stop'), formatJob('watch', 'restart'), ''])('takes "%s" for a stop', async (jobs) =>
  expect(await play(() => jobs, [100])).toEqual([false, 0]),
);

it('takes a restart for a stop once a stop has replaced it', async () =>
  expect(await play((ms) => (ms < 300 ? restart : formatJob('guard', 'stop')), [])).toEqual([false, 300]));

it('restarts just after a renewal', async () => expect(await play(() => restart, [-50, 400])).toEqual([true, 400]));

it('does not count the last renewal of a watch that restarts too', async () => {
  const listJobs = (ms: number): string => restart + (ms < 500 ? formatJob('watch', 'restart') : '');
  expect(await play(listJobs, [200, 2000], true, 500)).toEqual([true, 2000]);
});

it('nor that of a watch whose restart no listing has shown', async () =>
  expect(await play(() => restart, [30, 1600], true, 80)).toEqual([true, 1600]));

it('restarts in time without a watch, and at once without a lease', async () => {
  expect(await play(() => restart, [])).toEqual([true, 6100]);
  expect(await play(() => restart, [], false)).toEqual([true, 0]);
});
