// Upgrades of the application, by ManageIQ's protocol.
import assert from 'node:assert/strict';
import { editFeedFile, expectExit, mustFeed, runFeed } from '../../harness/feed/command.ts';
import type { World } from '../../harness/feed/servers.ts';
import { readValue, sql } from '../../harness/postgres/instance.ts';
import type { Case } from '../../harness/suite/case.ts';
import { deploy, describeRegion, type Deployment } from './application/deployment.ts';
import { migrate, subscribe, type Migration } from './application/replication.ts';
import { untilEqual, whileWriting } from './application/rows.ts';

/** A column's values move to a new column, the old column is dropped, and a table is created. */
const release: readonly Migration[] = [
  { version: '1', schema: 'alter table miq_servers add capabilities jsonb' },
  { version: '2', data: (mine) => `update miq_servers set capabilities = to_jsonb(has_disk_library) where ${mine}` },
  { version: '3', schema: 'alter table miq_servers drop has_disk_library' },
  {
    version: '4',
    schema: 'create table workflows (id bigserial primary key, name varchar)',
    data: () => "insert into workflows (name) values ('provision')",
  },
];

const filter = 'id % 2 = 0';
const restrictions = { exclude_tables: ['authentications'], row_filters: { vms: filter } };

async function upgrade({ regions, global }: Deployment): Promise<void> {
  await whileWriting(regions, async () => {
    for (const database of [...regions, global]) await migrate(database, release);
  });
}

async function expectNoDifference(feed: Deployment, vms?: string): Promise<void> {
  for (const table of ['miq_servers', 'workflows', 'metric_rollups']) await untilEqual(feed, table);
  await untilEqual(feed, 'vms', vms);
  await expectExit(runFeed(feed, 'verify'), 0, ' 0 rows differ');
  await expectExit(runFeed(feed, 'init', '--plan'), 0, 'Everything exists already');
}

async function upgradeSharedFeeds(world: World): Promise<void> {
  const feed = await deploy(world, { numbers: [10, 20] });
  await subscribe(feed.global, feed.region);
  await mustFeed(feed, 'init', '--yes');
  await expectExit(runFeed(feed, 'pause', '--plan'), 0, 'db:migrate needs a running subscription');
  await upgrade(feed);
  await expectNoDifference(feed);
}

async function upgradeRestrictedFeed(world: World): Promise<void> {
  const feed = await deploy(world, { keys: restrictions });
  await sql(feed.region, 'create publication miq');
  // A forbidden row would stop the feed, even if the region deleted it later.
  await sql(feed.global, `alter table vms add check (${filter}); alter table authentications add check (false)`);
  await mustFeed(feed, 'init', '--yes');
  await upgrade(feed);
  assert.equal(
    await readValue(feed.region, "select pubname from pg_publication_tables where tablename = 'workflows'"),
    'miq',
  );
  await expectExit(runFeed(feed, 'status'), 4, 'workflows is selected by the feed file but not published');
  await whileWriting(feed.regions, () => mustFeed(feed, 'init', '--yes'));
  await expectNoDifference(feed, filter);
}

async function restrictAfterTakeOver(world: World): Promise<void> {
  const feed = await deploy(world, { keys: restrictions });
  await subscribe(feed.global, feed.region);
  await expectExit(runFeed(feed, 'status'), 4, 'vms is not filtered as in the feed file');
  await expectExit(
    whileWriting(feed.regions, () => runFeed(feed, 'init', '--yes')),
    0,
    'region 10: incomplete',
  );
  await mustFeed(feed, 'repair', '--yes');
  await sql(feed.global, 'delete from authentications');
  await upgrade(feed);
  await mustFeed(feed, 'init', '--yes');
  await expectNoDifference(feed, filter);
  await untilEqual(feed, 'authentications', 'false');
  await mustFeed(feed, 'remove', '--yes');
  assert.equal(await readValue(feed.region, 'select array_agg(pubname) from pg_publication'), '{miq}');
}

async function migrateWithoutSuperuser(world: World): Promise<void> {
  const feed = await deploy(world, { major: 13, owner: 'nosuperuser' });
  await expectExit(runFeed(feed, 'init', '--yes'), 0, 'warning MIGRATIONS: region 10');
  for (const database of [feed.region, feed.global]) await migrate(database, release.slice(-1));
  for (const [command, code] of Object.entries({ status: 4, 'check-schema': 3, verify: 3 }))
    await expectExit(runFeed(feed, command), code, 'workflows is selected by the feed file but not published');
  await mustFeed(feed, 'init', '--yes');
  await expectNoDifference(feed);
  await mustFeed(feed, 'remove', '--yes');
  await sql(feed.region, 'drop role cfha_feed'); // fails if the role still has a right
}

async function checkNames(world: World): Promise<void> {
  const feed = await deploy(world);
  const nameSubscription = (subscription: string): void =>
    editFeedFile(feed, { regions: [{ ...describeRegion(feed.region), subscription }] });
  nameSubscription('dc_east');
  await expectExit(runFeed(feed, 'init', '--yes'), 2, 'dc_east for that of region 0');
  nameSubscription('region_10_b');
  await mustFeed(feed, 'init', '--yes');
  await upgrade(feed);
  editFeedFile(feed, { exclude_tables: ['schema_migrations_ran'] });
  await expectExit(runFeed(feed, 'init', '--yes'), 2, 'error MIGRATIONS');
}

export const migrationCases: readonly Case<World>[] = [
  {
    level: 'full',
    name: 'F1 feeds of ManageIQ and of cfha follow an upgrade without a command',
    play: upgradeSharedFeeds,
  },
  {
    level: 'full',
    name: 'F1 without a superuser, init warns, and a new table is reported until it flows',
    play: migrateWithoutSuperuser,
  },
  {
    level: 'release',
    name: 'F4 an application upgrade under writes ends with no difference and no filtered row',
    play: upgradeRestrictedFeed,
  },
  {
    level: 'full',
    name: 'F5 a feed that is taken over gets its filter, and keeps it in an upgrade',
    play: restrictAfterTakeOver,
  },
  { level: 'full', name: 'F11 init refuses a feed for which db:migrate would wait for ever', play: checkNames },
];
