// The feed file is the desired state: each difference is reported, and `cfha feed init` corrects it.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import { editFeedFile, expectExit, mustFeed, runFeed } from '../../harness/feed/command.ts';
import type { World } from '../../harness/feed/servers.ts';
import { readValue, sql, start, stop } from '../../harness/postgres/instance.ts';
import type { Case } from '../../harness/suite/case.ts';
import { deploy, describeRegion, runAsOwner, type Database, type Deployment } from './application/deployment.ts';
import { saveSubscription, subscribe } from './application/replication.ts';
import { untilEqual } from './application/rows.ts';
import { firstId } from './application/schema.ts';

async function createDisks({ global, region }: Deployment): Promise<void> {
  for (const database of [global, region]) await runAsOwner(database, 'create table disks (id bigint primary key)');
  await sql(region, `insert into disks values (${firstId(region.number)})`);
}

async function restoreRewrittenPublication(world: World): Promise<void> {
  const filter = 'ID % 5 in (0, 1) and id between 1 and 2e13';
  const keys = { exclude_tables: ['authentications'], row_filters: { vms: filter } };
  const feed = await deploy(world, { keys });
  await mustFeed(feed, 'init', '--yes');
  await createDisks(feed);
  await sql(
    feed.region,
    'alter publication cfha_feed set table vms, authentications, disks, metric_rollups_base, schema_migrations_ran',
  );
  await sql(feed.region, "insert into vms (name) select 'new' from generate_series(1, 5); delete from miq_servers");
  const { code, out } = await runFeed(feed, 'check-schema');
  assert.equal(code, 3);
  assert.match(
    out,
    /miq_servers is selected.*authentications is excluded.*vms is not filtered.*disks is published.*disks is not readable/s,
  );
  await sql(feed.region, "select pg_create_logical_replication_slot('other', 'pgoutput')");
  await expectExit(runFeed(feed, 'init', '--yes'), 2, 'the slots other may read it too');
  await expectExit(runFeed(feed, 'init', '--yes', '--update-tables'), 0, 'cfha feed repair for miq_servers, vms');
  await mustFeed(feed, 'repair', '--yes');
  for (const table of ['disks', 'miq_servers']) await untilEqual(feed, table);
  await untilEqual(feed, 'vms', filter);
  await expectExit(runFeed(feed, 'status'), 3, 'streaming');
}

async function editFilters(world: World): Promise<void> {
  const feed = await deploy(world, { keys: { row_filters: { metric_rollups_base: 'id % 2 = 0' } } });
  await mustFeed(feed, 'init', '--yes');
  for (const filter of ['cpu > 1', 'nonsense(']) {
    editFeedFile(feed, { row_filters: { metric_rollups_base: filter } });
    await expectExit(runFeed(feed, 'init', '--yes'), 2, 'error ROW_FILTER');
  }
  for (const filter of ['id % 2 = 1', undefined]) {
    editFeedFile(feed, { row_filters: { metric_rollups_base: filter } });
    await expectExit(runFeed(feed, 'repair', '--yes'), 1, 'Run cfha feed init --region 10 first');
    await mustFeed(feed, 'init', '--yes');
    await mustFeed(feed, 'repair', '--yes');
    await untilEqual(feed, 'metric_rollups', filter);
  }
}

async function recreatePublication(world: World): Promise<void> {
  const feed = await deploy(world);
  await mustFeed(feed, 'init', '--yes');
  await sql(feed.region, "drop publication miq; insert into vms (name) values ('new')");
  await expectExit(runFeed(feed, 'status'), 4, 'the publication miq does not exist');
  await expectExit(runFeed(feed, 'init', '--yes'), 1, 'cfha feed repair --region 10');
  await mustFeed(feed, 'repair', '--yes');
  await untilEqual(feed, 'vms');
}

async function keepFormerPublication(world: World): Promise<void> {
  const tables = `create table notes (id bigint primary key, secret text);
create table p (id bigint primary key) partition by hash (id);
create table p0 partition of p for values with (modulus 2, remainder 0);
create table p1 partition of p for values with (modulus 2, remainder 1)`;
  const feed = await deploy(world, { tables, rows: 'create publication miq for table p, notes (id)' });
  await mustFeed(feed, 'init', '--yes');
  editFeedFile(feed, { exclude_tables: ['p1'], row_filters: { notes: 'id > 0' } });
  await mustFeed(feed, 'init', '--yes');
  const published =
    "select string_agg(concat(tablename, attnames, rowfilter), ' ' order by tablename) from pg_publication_tables";
  assert.equal(await readValue(feed.region, published), 'notes{id}(id > 0) p0{id}');
}

async function addTableAfterTakeOver(world: World): Promise<void> {
  const feed = await deploy(world);
  await subscribe(feed.global, feed.region);
  await mustFeed(feed, 'init', '--yes');
  await createDisks(feed);
  await mustFeed(feed, 'add-table disks', '--yes');
  await untilEqual(feed, 'disks');
}

async function nameFileAfterList(world: World): Promise<void> {
  const feed = await deploy(world);
  await expectExit(runFeed(feed, 'status --region 10'), 4, 'region 10: absent');
  await expectExit(runFeed(feed, 'verify --table vms disks'), 2, 'cfha: disks: no region publishes');
}

/** Restarts a server with a self-signed certificate for its address, and returns the certificate's path. */
async function enableTls(region: Database): Promise<string> {
  const [key, certificate] = [join(region.data, 'server.key'), join(region.data, 'server.crt')];
  const subject = ['-subj', '/CN=region', '-addext', `subjectAltName=IP:${region.address}`];
  const request = ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-keyout', key, '-out', certificate];
  execFileSync('runuser', ['-u', 'postgres', '--', 'openssl', ...request, ...subject], { stdio: 'pipe' });
  await stop(region, 'fast');
  await start(region, 'ssl = on');
  return certificate;
}

async function restoreConnection(world: World): Promise<void> {
  const feed = await deploy(world);
  const ca = await enableTls(feed.region);
  editFeedFile(feed, { regions: [{ ...describeRegion(feed.region), ca }] });
  await mustFeed(feed, 'init', '--yes');
  await saveSubscription(feed.global, feed.region);
  assert.match((await runFeed(feed, 'status')).out, /lacks sslmode, .*keepalives/);
  chmodSync(ca, 0); // cfha, as root, can still read it; the global server cannot
  await expectExit(runFeed(feed, 'init', '--yes'), 2, 'error FEED_LOGIN');
  chmodSync(ca, 0o644);
  await mustFeed(feed, 'init', '--yes');
  assert.match(await readValue(feed.global, 'select subconninfo from pg_subscription'), /verify-full.*keepalives/);
}

async function feedLastRegion(world: World): Promise<void> {
  const number = 9_223_371;
  const feed = await deploy(world, { numbers: [number] });
  const [first, last] = [firstId(number), firstId(number + 1) - 1n];
  await sql(feed.region, `insert into vms (id) values (${first}), (${last})`);
  await sql(feed.global, `insert into vms (id) values (${first - 1n}), (${last + 1n})`);
  await mustFeed(feed, 'init', '--yes');
  await sql(feed.global, "update vms set name = 'planted'");
  await expectExit(runFeed(feed, 'repair', '--yes'), 0, ' 22 rows repaired');
  await untilEqual(feed, 'vms');
  assert.equal(await readValue(feed.global, "select count(*) from vms where name = 'planted'"), '2');
}

export const desiredStateCases: readonly Case<World>[] = [
  {
    level: 'full',
    name: 'F4 init restores tables, filters and grants of a rewritten publication',
    play: restoreRewrittenPublication,
  },
  { level: 'full', name: 'F5 a changed row filter is checked, published and repaired', play: editFilters },
  {
    level: 'full',
    name: 'F4 init creates a dropped publication again, and does not exit 0 before the repair',
    play: recreatePublication,
  },
  {
    level: 'full',
    name: 'F5 a publication of a partitioned table is changed, and keeps its column list',
    play: keepFormerPublication,
  },
  { level: 'full', name: 'F10 add-table works after a take-over', play: addTableAfterTakeOver },
  { level: 'full', name: 'S2 the feed file may follow --region and --table', play: nameFileAfterList },
  {
    level: 'full',
    name: 'S12 a subscription that ManageIQ has saved gets TLS and keepalives again',
    play: restoreConnection,
  },
  { level: 'full', name: 'S12 the highest region number has exact limits', play: feedLastRegion },
];
