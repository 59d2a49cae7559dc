// Tables that have changed their name or schema, and objects that resemble those of the feed.
import assert from 'node:assert/strict';
import { editFeedFile, expectExit, mustFeed, runFeed } from '../../../harness/feed/command.ts';
import type { World } from '../../../harness/feed/servers.ts';
import { sql } from '../../../harness/postgres/instance.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { deploy, describeRegion, runAsOwner, type Deployment } from '../application/deployment.ts';
import { untilEqual } from '../application/rows.ts';
import { expectWhole, obey, untilState } from './obedient.ts';

const names = ['vms', 'hosts', 'secrets'];
const tables = names.map((name) => `create table ${name} (id bigserial primary key, name text)`).join(';');
const rows = names.map((name) => `insert into ${name} (name) values ('a'), ('b')`).join(';');
const filter = 'id % 2 = 0';
const keys = { exclude_tables: ['secrets'], row_filters: { vms: filter } };

async function readOtherDatabase(world: World): Promise<void> {
  const feed = await deploy(world, { tables, rows, major: 13 });
  await sql(feed.region, 'create publication miq for table vms, hosts, secrets');
  await sql(feed.region, 'create database staging template postgres');
  await mustFeed(feed, 'init', '--yes');
  await expectWhole(feed);
  editFeedFile(feed, { regions: [{ ...describeRegion(feed.region), database: 'staging' }] });
  await expectExit(runFeed(feed, 'repair', '--yes'), 1, 'If the region has moved');
  for (const command of ['resync vms', 'init']) {
    const { code, out, err } = await runFeed(feed, command, '--yes');
    assert.notEqual(code, 0);
    assert.match(out + err, /belongs to the database postgres/);
  }
  await untilEqual(feed, 'vms');
  await obey(feed, /^lost: the slot belongs to the database postgres/);
  await untilEqual(feed, 'vms', "name in ('a', 'b')");
}

async function archiveGlobalTable(world: World): Promise<void> {
  const feed = await deploy(world, { tables, rows, major: 18 });
  await mustFeed(feed, 'init', '--yes');
  await runAsOwner(
    feed.global,
    'create schema archive; alter table vms set schema archive; create table vms (like archive.vms including all)',
  );
  await expectExit(runFeed(feed, 'check-schema'), 3, 'vms is published but not subscribed');
  await obey(feed, /^schema: vms is published but not subscribed/);
  await expectWhole(feed);
}

async function archiveRegionalTable(world: World): Promise<void> {
  const feed = await deploy(world, { tables, rows, major: 13 });
  await mustFeed(feed, 'init', '--yes');
  await runAsOwner(feed.region, 'create schema "Old"; alter table hosts set schema "Old"');
  await expectExit(runFeed(feed, 'status'), 3, '"Old".hosts is outside the schema public');
  const [remedy] = /alter publication .*/.exec(await mustFeed(feed, 'init', '--plan')) ?? [];
  assert.ok(remedy !== undefined);
  await runAsOwner(feed.region, remedy);
  await mustFeed(feed, 'init', '--yes');
  await expectWhole(feed);
}

async function readSecondPublication(world: World): Promise<void> {
  const feed = await deploy(world, { tables, rows, keys, major: 18 });
  await sql(feed.region, 'create publication extra for table vms, secrets');
  await mustFeed(feed, 'init', '--yes');
  await sql(feed.global, 'alter subscription region_10_subscription add publication extra with (copy_data = false)');
  await expectExit(runFeed(feed, 'check-schema'), 3, 'vms is not filtered');
  await runAsOwner(feed.region, rows);
  await obey(feed, /^schema: secrets is excluded/, /^incomplete/);
  await expectWhole(feed, filter);
}

async function rename({ global, region }: Deployment, from: string, to: string): Promise<void> {
  for (const database of [global, region]) await sql(database, `alter table ${from} rename to ${to}`);
}

async function renameRestrictedTables(world: World): Promise<void> {
  const feed = await deploy(world, { tables, rows, keys, major: 18 });
  await mustFeed(feed, 'init', '--yes');
  await rename(feed, 'vms', 'machines');
  await expectExit(runFeed(feed, 'init', '--yes'), 2, 'new name of vms: machines');
  editFeedFile(feed, { row_filters: { machines: filter } });
  await untilState(feed, /^streaming/);
  await rename(feed, 'secrets', 'tokens');
  await expectExit(runFeed(feed, 'init', '--yes'), 2, 'new name of secrets: tokens');
  await mustFeed(feed, 'init', '--yes', '--update-tables');
  await untilEqual(feed, 'tokens');
}

export const namesakeCases: readonly Case<World>[] = [
  { level: 'full', name: 'F2 namesake: another database of the server is not the region', play: readOtherDatabase },
  { level: 'full', name: 'F1 namesake: a global table in another schema does not count', play: archiveGlobalTable },
  { level: 'full', name: 'F1 namesake: a published table in another schema has a remedy', play: archiveRegionalTable },
  { level: 'full', name: 'F4 namesake: a second publication sends filtered rows', play: readSecondPublication },
  { level: 'full', name: 'F4 namesake: a renamed table keeps its restriction', play: renameRestrictedTables },
];
