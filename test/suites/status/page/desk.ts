// A browser in front of the real `cfha serve` and a real primary. The test writes the recorder's file, in a /run of its
// own.
import assert from 'node:assert/strict';
import { execFileSync, type ChildProcess } from 'node:child_process';
import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import type { Browser, Page } from 'playwright-core';
import { monotonicMs } from '../../../../lib/host/clock.ts';
import {
  formatStatusRecord,
  statusRecordDirectory,
  statusRecordFile,
} from '../../../../lib/pacemaker/status-record.ts';
import { serve, untilAnswer, type Served, type Site } from '../../../harness/health/site.ts';
import { copied, start } from '../../../harness/postgres/instance.ts';
import { isEnclosed } from '../../../harness/postgres/rig.ts';
import type { Case } from '../../../harness/suite/case.ts';
import type { Level } from '../../../harness/suite/entry.ts';
import { openPage, untilVerdict } from '../../../harness/health/browser.ts';
import { recordOf } from './records.ts';

export type World = Readonly<{ site: Site; browser: Promise<Browser> }>;

type Content = ReturnType<typeof recordOf> | Readonly<{ problem: string }>;

export type Desk = Readonly<{
  page: Page;
  browser: Browser;
  served: Served;
  /** Keeps this record in the file from now on, with this age. */
  record: (content: Content, ageMs?: number) => void;
}>;

/** Below the ports of the suite `health`, which may run at the same time. */
let nextPort = 17_900;

export const startEndpoint = ({ instance, port }: Omit<Served, 'serve'>): ChildProcess =>
  serve(instance, port, ['--user', 'postgres']);

async function startServers(site: Site): Promise<Served> {
  const instance = await copied(site.rig, 'primary', { data: site.rig.base, root: site.root });
  await start(instance);
  const port = nextPort++;
  const served = { instance, port, serve: startEndpoint({ instance, port }) };
  site.all.push(served);
  await untilAnswer(served, '/primary', 200, 120);
  return served;
}

function openRecorder() {
  assert.ok(isEnclosed(), 'the suite needs its own mount namespace');
  execFileSync('mount', ['--no-mtab', '-t', 'tmpfs', '-o', 'mode=755', 'cfha', '/run']);
  mkdirSync(statusRecordDirectory);
  let timer: NodeJS.Timeout | undefined;
  const record: Desk['record'] = (content, ageMs = 0) => {
    const write = (): void => {
      writeFileSync(`${statusRecordFile}.new`, formatStatusRecord({ ...content, at: monotonicMs() - ageMs }));
      renameSync(`${statusRecordFile}.new`, statusRecordFile);
    };
    clearInterval(timer);
    timer = setInterval(write, 1000).unref();
    write();
  };
  return { record, stop: () => clearInterval(timer) };
}

/** Returns a test that begins with the page of a healthy region. */
export function pageCase(name: string, play: (desk: Desk) => Promise<void>, level: Level = 'full'): Case<World> {
  return {
    name: `page: ${name}`,
    level,
    play: async (world) => {
      const [browser, served] = await Promise.all([world.browser, startServers(world.site)]);
      const { page, complaints } = await openPage(browser);
      const { record, stop } = openRecorder();
      try {
        record(recordOf());
        await page.goto(`http://127.0.0.1:${served.port}/ui`);
        await untilVerdict(page, 'healthy');
        await play({ page, browser, served, record });
        return complaints;
      } finally {
        stop();
        await page.close();
      }
    },
  };
}
