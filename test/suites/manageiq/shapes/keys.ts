// Tables without a column id, unique indexes, sequences, and repairs of many or large rows.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expectExit, mustFeed, runFeed } from '../../../harness/feed/command.ts';
import type { World } from '../../../harness/feed/servers.ts';
import { readValue, sql } from '../../../harness/postgres/instance.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { deploy, runAsOwner } from '../application/deployment.ts';
import { untilEqual } from '../application/rows.ts';
import { tablesSql } from '../application/schema.ts';
import { stateRegionRows } from './region-rows.ts';

async function repairWithoutId(world: World): Promise<void> {
  const feed = await deploy(world, {
    numbers: [10, 20],
    tables: 'create table actor (name text primary key, site int)',
    rows: '',
  });
  const readActors = (): Promise<string> =>
    readValue(feed.global, "select string_agg(name, ' ' order by name) from actor");
  for (const region of feed.regions)
    await sql(region, `insert into actor values ('of${region.number}', ${region.number})`);
  await mustFeed(feed, 'init', '--yes', '--region', '10');
  await expectExit(runFeed(feed, 'verify', '--region', '10'), 0, '1 tables compared');
  stateRegionRows(feed, (region) => ({ actor: `site = ${region}` }));
  await mustFeed(feed, 'init', '--yes');
  await sql(feed.global, "update actor set name = 'lost' where site = 10; insert into actor values ('own', null)");
  for (const [first, second, cause] of [
    [undefined, undefined, 'without a numeric column id'],
    ['true', undefined, 'region_20_subscription sends rows too'],
    ['true', 'site = 20', 'some rows to two regions'],
    ['sight = 10', 'site = 20', 'column "sight" does not exist'],
  ] as const) {
    stateRegionRows(feed, (region) => ({ actor: region === 10 ? first : second }));
    await expectExit(runFeed(feed, 'repair', '--yes', '--region', '10'), 1, cause);
    assert.equal(await readActors(), 'lost of20 own');
  }
  await expectExit(runFeed(feed, 'verify'), 1, 'not compared: actor');
  assert.match((await runFeed(feed, 'status')).out, /region 10: incomplete.*actor/s);
  stateRegionRows(feed, (region) => ({ actor: `actor.site = ${region} -- its own` }));
  await expectExit(runFeed(feed, 'repair', '--yes'), 0, 'actor lost: not in the region');
  await expectExit(runFeed(feed, 'status'), 3, 'region 10: streaming');
  await mustFeed(feed, 'remove', '--yes', '--region', '10');
  await mustFeed(feed, 'init', '--yes', '--replace-region', '10');
  assert.equal(await readActors(), 'of10 of20 own');

  await sql(feed.global, 'update actor set site = 99 where site = 10');
  await expectExit(runFeed(feed, 'repair', '--yes'), 1, 'the global table rejects a row: duplicate key');
  assert.equal(await readValue(feed.global, "select site from actor where name = 'of10'"), '99');
}

async function repairHardRows(world: World): Promise<void> {
  const tables = `create table seats (id bigserial primary key, place int unique);
 create table scripts (id bigserial primary key, output jsonb not null, r int[], price numeric, body text)`;
  const rows = `insert into seats (place) select generate_series(1, 12000);
 insert into scripts values (default, 'null', '[0:1]={1,2}', 1.5, repeat('€"', 2000000))`;
  const feed = await deploy(world, { tables, rows });
  await sql(feed.global, 'alter table scripts alter price type numeric(9, 2)');
  await mustFeed(feed, 'init', '--yes');
  const readScript = (): Promise<string> => readValue(feed.global, 'select md5(scripts::text) from scripts');
  const replicated = await readScript();
  await sql(
    feed.global,
    'delete from scripts; update seats set place = -place; update seats set place = 12001 + place',
  );
  await expectExit(runFeed(feed, 'repair', '--yes'), 0, '12001 rows repaired');
  await untilEqual(feed, 'seats');
  assert.equal(await readScript(), replicated);

  await sql(
    feed.global,
    `create function spoil() returns trigger language plpgsql as 'begin new.place = null; return new; end';
 create trigger spoil before insert on seats for each row execute function spoil(); alter table seats enable always trigger spoil;
 delete from seats where place = 1`,
  );
  await expectExit(runFeed(feed, 'repair', '--yes'), 1, 'rows differ again after each copy');
  await expectExit(runFeed(feed, 'status'), 4, 'incomplete');
}

async function judgeIndexes(world: World): Promise<void> {
  const tables = `${tablesSql}; create table hosts (id bigint primary key, guid varchar(36) unique, token uuid unique,
  name text, vm_id bigint, parent bigint unique references hosts, unique (vm_id, name), constraint risky unique (name) include (id));
 create table deferred (id bigint primary key deferrable)`;
  const feed = await deploy(world, { tables });
  await sql(feed.global, 'alter table vms drop constraint vms_pkey');
  const { out, err } = await runFeed(feed, 'init', '--plan');
  assert.match(out + err, /UNIQUE: .*: hosts \(risky\)\n/);
  assert.match(out + err, /error IDENTITY: .*: deferred\n/);
  assert.match(out + err, /warning IDENTITY: .*: vms\n/);
}

async function placeSequences(world: World): Promise<void> {
  const feed = await deploy(world, {
    owner: 'nosuperuser',
    tables: 'create table vms (id bigserial primary key)',
    rows: '',
  });
  await mustFeed(feed, 'init', '--yes');
  const script = join(world.root, 'change.sql');
  writeFileSync(
    script,
    'create table disks (id bigserial primary key); create table "Nics" (id bigint generated always as identity primary key)',
  );
  await mustFeed(feed, `apply-ddl ${script}`, '--yes');
  await mustFeed(feed, 'init', '--yes');
  for (const database of [feed.global, feed.region]) {
    for (const table of ['disks', '"Nics"'])
      assert.deepEqual(await sql(database, `insert into ${table} default values returning id`), [
        { id: `${database.number}000000000001` },
      ]);
    await runAsOwner(database, 'create table lans (id bigserial primary key)');
  }
  await expectExit(runFeed(feed, 'add-table lans', '--yes'), 2, 'restart 10000000000001');
  await sql(feed.region, 'alter sequence lans_id_seq restart 10000000000001');
  await mustFeed(feed, 'add-table lans', '--yes');
}

async function nameUnfilledColumn(world: World): Promise<void> {
  const tables = 'create table vms (id bigserial primary key, twice bigint generated always as (id * 2) stored)';
  const feed = await deploy(world, { tables, rows: '' });
  await mustFeed(feed, 'init', '--yes');
  await expectExit(runFeed(feed, 'check-schema'), 0, 'compatible');
  await sql(feed.global, 'alter table vms alter twice drop expression');
  await expectExit(runFeed(feed, 'check-schema'), 0, 'twice is generated only in the region');
}

export const keyCases: readonly Case<World>[] = [
  {
    level: 'full',
    name: 'S3 a table without id stays incomplete until the file says which rows are a region’s',
    play: repairWithoutId,
  },
  {
    level: 'full',
    name: 'F9 repair copies JSON null, array bounds, a 10 MB row and swapped unique values, and checks its result',
    play: repairHardRows,
  },
  { level: 'full', name: 'S4 init names only the unique indexes and keys that can stop a feed', play: judgeIndexes },
  { level: 'full', name: 'S5 the sequence of a new table starts in the range of its database', play: placeSequences },
  { level: 'full', name: 'check-schema names a column that only the region generates', play: nameUnfilledColumn },
];
