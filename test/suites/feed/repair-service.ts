// Several repair services for one feed, as bootstrap installs them on the nodes of a region.
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { readText } from '../../../lib/host/files/disk.ts';
import { editFeedFile, expectExit, mustFeed, runFeed } from '../../harness/feed/command.ts';
import type { World } from '../../harness/feed/servers.ts';
import { cfha } from '../../harness/health/site.ts';
import { sql, stop } from '../../harness/postgres/instance.ts';
import type { Case } from '../../harness/suite/case.ts';
import { expect, waitUntil } from '../../harness/waiting.ts';
import { createLogins, startFeed, type Feed } from './servers.ts';

function startService({ file }: Feed, stateFile: string) {
  const child = spawn(cfha(), [
    'feed',
    'repair',
    file,
    '--region=10',
    '--watch=1',
    '--yes',
    `--state-file=${stateFile}`,
  ]);
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text: Buffer) => (output += String(text)));
  return {
    kill: () => child.kill('SIGKILL'),
    countRepairs: () => output.split('a full repair is pending').length - 1,
    untilProblem: (text: string) =>
      waitUntil(`the state has ${text}`, () => Promise.resolve(readText(stateFile)?.includes(text)), 120),
  };
}

const untilStatus = (feed: Feed, text: RegExp) =>
  waitUntil(
    `status has ${text.source}`,
    async () => text.test((await runFeed(feed, 'status', '--region=10')).out),
    120,
  );

const loseRowsSql = `delete from t1 where id < 20000000000000;
 update pg_description set description = replace(description, '"isCompared":true', '"isCompared":false') where description like 'cfha feed:%'`;

async function expectRepair(feed: Feed): Promise<void> {
  await sql(feed.global, loseRowsSql);
  await untilStatus(feed, /streaming/);
  await expectExit(runFeed(feed, 'verify', '--region=10'), 0, ' 0 rows differ');
}

async function shareRepairs(world: World): Promise<void> {
  const feed = await startFeed(world, 15, { count: 2 });
  await createLogins(feed);
  await mustFeed(feed, 'init', '--yes');
  await untilStatus(feed, /no repair service works/);
  const start = (name: string) => startService(feed, join(world.root, name));
  const [first, second] = [start('first'), start('second')];
  try {
    await untilStatus(feed, /by one of 2 services/);
    await expectRepair(feed);
    expect(first.countRepairs() + second.countRepairs() === 1, 'not exactly one repair ran');
    const [actor, survivor] = first.countRepairs() === 1 ? [first, second] : [second, first];
    actor.kill();
    await untilStatus(feed, /by one service/);
    await expectRepair(feed);
    editFeedFile(feed, { exclude_tables: ['t2'] });
    await mustFeed(feed, 'init', '--yes');
    await survivor.untilProblem('differs from the feed file');
    await untilStatus(feed, /no repair service works/);
    await stop(feed.global, 'fast');
    await survivor.untilProblem(feed.global.folder);
  } finally {
    first.kill();
    second.kill();
  }
}

export const repairServiceCases: readonly Case<World>[] = [
  {
    level: 'full',
    name: 'of two repair services one repairs, the other takes over, and reports an outdated feed file',
    play: shareRepairs,
  },
];
