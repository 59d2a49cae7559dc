// Ways in which the global database could get too few rows, or too many, although each statement succeeds.
import assert from 'node:assert/strict';
import { expectExit, mustFeed, runFeed } from '../../../harness/feed/command.ts';
import type { World } from '../../../harness/feed/servers.ts';
import { readValue, sql, untilTrue } from '../../../harness/postgres/instance.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { deploy } from '../application/deployment.ts';
import { untilEqual } from '../application/rows.ts';
import { expectWhole, obey, untilState } from './obedient.ts';

const names = ['vms', 'hosts', 'secrets'];
const tables = names.map((name) => `create table ${name} (id bigserial primary key, name text)`).join(';');
const rows = names.map((name) => `insert into ${name} (name) values ('a'), ('b')`).join(';');

async function repairRewrittenFeed(world: World): Promise<void> {
  const keys = { exclude_tables: ['secrets'], row_filters: { vms: 'id % 2 = 0' } };
  const feed = await deploy(world, { tables, rows, keys });
  await mustFeed(feed, 'init', '--yes');
  await mustFeed(feed, 'pause', '--yes');
  await untilTrue(feed.region, 'select not bool_or(active) from pg_replication_slots');
  await sql(feed.region, "select pg_drop_replication_slot('region_10_subscription')");
  await sql(feed.region, "alter publication miq set table vms, hosts, secrets; update hosts set name = 'missed'");
  await expectExit(runFeed(feed, 'repair', '--yes'), 1, 'cfha feed init --region 10');
  const unwanted = 'select count(*) from (table secrets union all select * from vms where id % 2 = 1) unwanted';
  assert.equal(await readValue(feed.global, unwanted), '0');
  await untilEqual(feed, 'hosts');
  await obey(feed, /^schema/, /^incomplete/);
  await expectWhole(feed, keys.row_filters.vms);
}

async function compareWithoutColumn(world: World): Promise<void> {
  const feed = await deploy(world, { tables, rows });
  await mustFeed(feed, 'init', '--yes');
  await sql(feed.region, 'alter table vms add cores int default 4');
  await expectExit(runFeed(feed, 'verify'), 1, 'vms: the global table lacks the columns cores');
  await expectExit(runFeed(feed, 'repair', '--yes'), 1, 'not repaired: vms');
  await untilState(feed, /^incomplete/);
  await sql(feed.global, 'alter table vms add cores int');
  await obey(feed, /^incomplete/);
  await expectWhole(feed);
}

async function copyUnderRowSecurity(world: World): Promise<void> {
  const feed = await deploy(world, { tables, rows, owner: 'nosuperuser' });
  await sql(
    feed.region,
    `alter table vms enable row level security; create policy few on vms using (name = 'a');
 alter table hosts enable row level security; create policy every on hosts to cfha_feed using (true)`,
  );
  await expectExit(runFeed(feed, 'init', '--yes'), 2, 'row security may hide rows of vms from the role cfha_feed');
  await sql(feed.region, 'alter role cfha_feed bypassrls');
  await mustFeed(feed, 'init', '--yes');
  await expectWhole(feed);
}

export const hiddenGapCases: readonly Case<World>[] = [
  { level: 'full', name: 'F4 the repair of a lost feed copies no filtered or excluded row', play: repairRewrittenFeed },
  { level: 'full', name: 'S3 a table that lacks a column does not count as compared', play: compareWithoutColumn },
  { level: 'full', name: 'F8 a copy from which row security would hide rows is refused', play: copyUnderRowSecurity },
];
