// The status page and the drill report in Chromium, without a testbed.
import type { Browser } from 'playwright-core';
import { endSite, makeSite } from '../../../harness/health/site.ts';
import { onServers } from '../../../harness/suite/on-servers.ts';
import { runSuite } from '../../../harness/suite/suite.ts';
import { browserPackages, launchBrowser } from '../../../harness/health/browser.ts';
import { content } from './content.ts';
import type { World } from './desk.ts';
import { report } from './report.ts';
import { staleness } from './staleness.ts';

let browser: Promise<Browser> | undefined;

const play = onServers<World>({
  prefix: '/var/tmp/cfw-',
  packages: browserPackages,
  jobs: 1,
  open: (rig, n) => ({ site: makeSite(rig, `t${n}`), browser: (browser ??= launchBrowser()) }),
  close: ({ site }) => endSite(site),
});

await runSuite({
  cases: [content, ...staleness, report],
  // All endpoints read the same record, so the tests run one at a time.
  play: (cases, options) => play(cases, { ...options, jobs: 1 }).finally(async () => (await browser)?.close()),
});
