// `cfha sites storage`, a child process of the watch, tests the storage of this site as a region's storage guard does.
// The watch reads the data disk synchronously, and so may hang with it.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../lib/host/clock.ts';
import { stayServiceUser } from '../../lib/host/files/as-owner.ts';
import { readText } from '../../lib/host/files/disk.ts';
import { keepOwnCommandRunning } from '../../lib/host/processes/own-executable.ts';
import { findProcess, getOwnPid } from '../../lib/host/processes/processes.ts';
import { openLineInPlace } from '../../lib/host/storage/expiry-file.ts';
import { watchOwnStorage } from '../../lib/host/storage/own-storage.ts';
import { storageStates, type StorageCondition } from '../../lib/host/storage/storage-condition.ts';
import { openWriteCounter } from '../../lib/host/storage/write-counter.ts';
import { repeatTask } from '../../lib/host/task-loop.ts';
import { parseJson } from '../../lib/json.ts';
import { isRegion } from '../config/site-hosts.ts';
import type { Site } from '../config/site.ts';
import { writePublicFile } from '../site/public-file.ts';
import * as z from 'zod';

const reportFile = '/run/cfha-global/storage.json';
const reportBytes = 4000;
const testPauseMs = 2000;
const reportPauseMs = 1000;
const maxReportAgeMs = 15_000;

const reportSchema = z.object({
  atMs: z.number(),
  condition: z.object({ state: z.enum(storageStates), seconds: z.number(), detail: z.string() }),
});

/** Returns undefined if nothing tests the storage. */
export function readStorageCondition(): StorageCondition | undefined {
  const { data: report } = reportSchema.safeParse(parseJson(readText(reportFile)));
  return report !== undefined && monotonicMs() - report.atMs < maxReportAgeMs ? report.condition : undefined;
}

/** Runs as long as its parent. The report is overwritten in place, because this process gives up root's rights. */
export async function testSiteStorage({ spec, user, log }: Site, stopping: () => boolean): Promise<0> {
  const readParent = (): number | undefined => findProcess(getOwnPid())?.parent;
  const parent = readParent();
  writePublicFile(reportFile, '');
  const report = openLineInPlace(reportFile, reportBytes);
  const storage = watchOwnStorage(openWriteCounter());
  stayServiceUser(user);
  const ending = new AbortController();
  const loop = { signal: ending.signal, log: (problem: string): void => log(['ERROR', problem]) };
  void repeatTask(
    () => storage.test(spec.postgres.data),
    () => testPauseMs,
    loop,
  );
  for (; !stopping() && parent !== 1 && readParent() === parent; await sleep(reportPauseMs))
    report(JSON.stringify({ atMs: monotonicMs(), condition: storage.readCondition() }));
  ending.abort();
  return 0;
}

/** In a region, the watcher tests the storage. */
export function superviseStorageTest(site: Site): void {
  if (isRegion(site.spec[site.site])) return;
  keepOwnCommandRunning(['sites', 'storage'], (problem) => site.log(['WARNING', problem]));
}
