// Partitioned and inheriting tables.
import assert from 'node:assert/strict';
import { editFeedFile, expectExit, mustFeed, runFeed } from '../../../harness/feed/command.ts';
import type { World } from '../../../harness/feed/servers.ts';
import { readValue, sql } from '../../../harness/postgres/instance.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { deploy, runAsOwner, type Deployment } from '../application/deployment.ts';
import { untilEqual } from '../application/rows.ts';

const readSubscribed = ({ global }: Deployment): Promise<string> =>
  readValue(
    global,
    "select string_agg(relname, ' ' order by relname) from pg_subscription_rel join pg_class on oid = srrelid",
  );

async function feedPartitions(world: World): Promise<void> {
  const tables = `create table other (id bigint primary key);
 create table p (id bigserial, month int, amount int, primary key (id, month)) partition by list (month);
 create table p1 partition of p for values in (1);
 create table p2 partition of p for values in (2) partition by hash (id);
 create table p2a partition of p2 for values with (modulus 1, remainder 0)`;
  const feed = await deploy(world, {
    owner: 'nosuperuser',
    tables,
    rows: 'insert into p (month) values (1), (1), (2)',
  });
  const { global, region } = feed;
  await mustFeed(feed, 'init', '--yes');
  await untilEqual(feed, 'p');
  assert.doesNotMatch(await mustFeed(feed, 'init', '--yes', '--update-tables'), /TABLES|OCCUPIED/);

  await sql(global, 'alter table p drop amount');
  await expectExit(runFeed(feed, 'check-schema'), 3, 'p2a: the global table lacks the columns amount');
  await sql(global, 'alter table p add amount int');

  for (const database of [global, region]) await runAsOwner(database, 'create table p3 partition of p default');
  await sql(region, 'update p set month = 3 where id % 2 = 0');
  await expectExit(runFeed(feed, 'status'), 4, 'p3');
  await mustFeed(feed, 'add-table p3', '--yes');
  await untilEqual(feed, 'p');

  await sql(global, 'update p set month = 2');
  await expectExit(runFeed(feed, 'resync p', '--yes'), 0, '3 tables compared, 4 rows repaired');
  await untilEqual(feed, 'p');
  await mustFeed(feed, 'drop-table p', '--yes');
  assert.equal(await readSubscribed(feed), 'other');
}

async function feedChildren(world: World): Promise<void> {
  const tables = `create table b (id bigserial primary key);
 create table c (primary key (id)) inherits (b); create table d (primary key (id)) inherits (b)`;
  const rows = ['b', 'c', 'd'].map((name) => `insert into ${name} select from generate_series(1, 6)`).join('; ');
  const keys = { exclude_tables: ['d'], row_filters: { b: 'id % 2 = 0', c: 'id % 3 = 0' } };
  const feed = await deploy(world, { owner: 'nosuperuser', tables, rows, keys });
  await mustFeed(feed, 'init', '--yes');
  assert.equal(await readSubscribed(feed), 'b c');
  await mustFeed(feed, 'drop-table b', '--yes');
  assert.equal(await readSubscribed(feed), 'c');

  // Only the global database has this child, whose rows are not the feed's.
  await sql(feed.global, 'create table archive () inherits (c); insert into archive values (10000000000777)');
  await mustFeed(feed, 'drop-table c', '--yes');
  for (const name of ['c', 'b']) await mustFeed(feed, `add-table ${name}`, '--yes', '--replace-region', '10');
  editFeedFile(feed, { exclude_tables: [] });
  await mustFeed(feed, 'init', '--yes');
  await expectExit(runFeed(feed, 'repair', '--yes'), 0, '3 tables compared, 0 rows repaired');
  for (const name of ['only b', 'd']) await untilEqual(feed, name, keys.row_filters.b);
  await untilEqual(feed, 'only c', keys.row_filters.c);
  assert.equal(await readValue(feed.global, 'select count(*) from archive'), '1');
}

export const hierarchyCases: readonly Case<World>[] = [
  { level: 'full', name: 'F6 partitions are copied, checked, added, repaired and dropped', play: feedPartitions },
  {
    level: 'full',
    name: 'F7 a parent and its children are filtered, excluded, dropped and added one by one',
    play: feedChildren,
  },
];
