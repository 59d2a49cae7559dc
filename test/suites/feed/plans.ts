// The plans of the commands that change a feed, each in a state where the command has work to do.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { mustFeed } from '../../harness/feed/command.ts';
import type { World } from '../../harness/feed/servers.ts';
import { cfha } from '../../harness/health/site.ts';
import { sql, untilTrue, type Instance } from '../../harness/postgres/instance.ts';
import { expectOnlyPlan } from '../../harness/postgres/only-plan.ts';
import type { Case } from '../../harness/suite/case.ts';
import { createLogins, startFeed } from './servers.ts';

async function planChanges(world: World): Promise<void> {
  const feed = await startFeed(world, 15, { count: 2 });
  const [first] = feed.regions as [Instance];
  const plan = (command: string, says: RegExp) =>
    expectOnlyPlan(world, [cfha(), 'feed', ...command.split(' '), feed.file], says);
  await createLogins(feed);
  await plan('init', /subscription/i);
  await mustFeed(feed, 'init', '--yes');
  await untilTrue(feed.global, "select bool_and(srsubstate = 'r') from pg_subscription_rel");
  const file = join(world.root, 'change.sql');
  writeFileSync(file, 'alter table t1 add size int');
  await plan(`apply-ddl ${file}`, /change\.sql in region 10/);
  for (const server of world.servers)
    await sql(server, 'set role cloudforms; create table disks (id bigint primary key)');
  await sql(feed.global, 'delete from t2');
  await plan('add-table disks', /"plan".*disks/);
  await plan('drop-table t1', /"plan".*t1/);
  await plan('repair', /t2/);
  await plan('resync t2', /t2/);
  await plan('remove', /"plan","on"/);
  await plan('pause', /"plan","on"/);
  await mustFeed(feed, 'pause', '--yes');
  await plan('resume', /"plan","on"/);
  await mustFeed(feed, 'resume', '--yes');

  for (const server of [feed.global, first]) await sql(server, 'insert into t1 values (10000000700000)');
  await untilTrue(feed.global, 'select sum(apply_error_count) > 0 from pg_stat_subscription_stats');
  await plan('skip', /skip this transaction of region 10/);
}

const commands = [
  'init',
  'add-table',
  'drop-table',
  'apply-ddl',
  'repair',
  'resync',
  'remove',
  'pause',
  'resume',
  'skip',
];

export const planCase: Case<World> = {
  name: 'the plans of all changes change no database',
  level: 'release',
  covers: commands.map((command) => `feed ${command} --plan`),
  play: planChanges,
};
