// cfha feed on the testbed: two regions and a global database through failovers, cuts and changes.
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatSize } from '../../../../lib/units/size.ts';
import { openStage } from '../../../harness/region/stage.ts';
import { playHere, say, type Case } from '../../../harness/suite/case.ts';
import { withTestbed } from '../../../harness/suite/on-testbed.ts';
import { runSuite } from '../../../harness/suite/suite.ts';
import { expect } from '../../../harness/waiting.ts';
import { events } from './events.ts';
import { serviceCase } from './service.ts';
import {
  callFeed,
  createTables,
  describeFeed,
  readSamples,
  startServices,
  untilStatus,
  type FeedStage,
} from './stage.ts';

async function buildFeed(feed: FeedStage): Promise<void> {
  const all = [feed.global, feed.first, feed.second];
  for (const { code, stdout, stderr } of await Promise.all(all.map((region) => region.bootstrap())))
    expect(code === 0, `cfha bootstrap: exit code ${code}\n${stdout}${stderr}`);
  await Promise.all(all.map(createTables));
  const beganMs = Date.now();
  const copied = (await callFeed(feed, 'init --yes')).trim().split('\n').at(-1) ?? '';
  say(`initial copy: ${copied}, in ${Math.round((Date.now() - beganMs) / 1000)} s`);
}

/** Returns the backlog of region 10 since a time, as at most 24 bars: one height for each power of ten. */
function formatBacklog(feed: FeedStage, sinceMs: number): string {
  const bytes = readSamples(feed)
    .filter(({ region, atMs }) => region === 10 && atMs >= sinceMs)
    .map((sample) => sample.bytes);
  const bars = bytes
    .filter((_, n) => n % Math.ceil(bytes.length / 24) === 0)
    .map((one) => (one === undefined ? '·' : '▁▁▂▃▄▅▆▇█'.charAt(Math.min(8, Math.log10(one + 1)))));
  return `${bars.join('').padEnd(24)}  ${formatSize(Math.max(0, ...bytes.map((one) => one ?? 0))).padStart(9)}`;
}

async function playEvents(feed: FeedStage, picture: string): Promise<void> {
  startServices(feed);
  try {
    say(`${'event'.padEnd(38)}${'backlog over time'.padEnd(24)}    at most  result`);
    for (const { name, play } of events) {
      const beganMs = Date.now();
      const result = await play(feed);
      await untilStatus(feed, /streaming/);
      say(`${name.padEnd(38)}${formatBacklog(feed, beganMs)}  ${result}`);
    }
  } finally {
    for (const { pid, exitCode } of feed.running) if (pid !== undefined && exitCode === null) process.kill(-pid);
    copyFileSync(feed.path('backlog.html'), picture);
    say(`the picture: ${picture}`);
  }
}

const cases = Object.entries({ 15: 'bookworm', 17: 'trixie' }).map(([major, suite]): Case<undefined> => ({
  name: `PostgreSQL ${major}: after all events the global database has exactly the rows of its regions`,
  level: 'bench',
  play: (_, { name = 'feed', keep }) =>
    withTestbed({ name: `${name}-${major}`, keep }, async (testbed) => {
      const feed = describeFeed(await openStage(testbed.name, say, { nodes: 6, suite }));
      await buildFeed(feed);
      await playEvents(feed, join(import.meta.dirname, `../../../../dist/feed-backlog-${major}.html`));
    }),
}));

await runSuite({ cases: [serviceCase, ...cases], play: playHere });
