// cfha backup restore-table with each backup tool, its refusals and its interruptions. The suite `data` has the
// kinds of tables.
import assert from 'node:assert/strict';
import { existsSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { onReleases, type ToolName } from '../../../harness/backup/releases.ts';
import {
  archiveAll,
  expectJob,
  failOver,
  startJob,
  startPrimary,
  startStandby,
  take,
  type World,
} from '../../../harness/backup/servers.ts';
import { configure, startArchivingPrimary } from '../../../harness/backup/stores.ts';
import { openTableCommand } from '../../../harness/backup/table.ts';
import { readValue, sql, untilTrue } from '../../../harness/postgres/instance.ts';
import { expectOnlyPlan, stracePackage } from '../../../harness/postgres/only-plan.ts';
import { mountVolume } from '../../../harness/production/stage.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { installPackages } from '../../../harness/suite/debian-packages.ts';

async function restoreDroppedTable(world: World): Promise<void> {
  installPackages(stracePackage);
  const primary = await startPrimary(world, 'autovacuum = off');
  await take(world, primary);
  await sql(primary, 'insert into rows values (1), (2); create view recent as table rows');
  await sql(primary, 'drop table rows cascade');
  const run = 'backup restore-table rows';
  const argv = [world.cfha, ...run.split(' '), '--settings', `${primary.folder}.json`];
  await expectOnlyPlan({ servers: [primary] }, argv, /marker.*DROP at 20.*public.rows_restored/);
  await expectJob(world, primary, {
    run,
    code: 3,
    says: /has the 2 rows .* dropped at 20[^]*Not restored:\n- view public.recent\n\n-- .*\n.*create view public.recent as[^]*FROM public.rows_restored;/,
  });
  await expectJob(world, primary, { run, code: 1, says: /public.rows_restored exists/ });
  assert.equal(await readValue(primary, 'select array_agg(n) from rows_restored'), '{1,2}');
  await sql(primary, 'create table whole as select 7 as n');
  await sql(primary, 'drop table whole');
  await expectJob(world, primary, { run: 'backup restore-table whole', code: 0, says: /public.whole_restored/ });
  assert.equal(await readValue(primary, 'select array_agg(n) from whole_restored'), '{7}');
}

async function restoreFromTool(world: World, tool: ToolName): Promise<void> {
  const setup = { tool, lines: [] };
  const primary = await startArchivingPrimary(world, setup);
  const standby = await startStandby(world, primary);
  await take(world, primary);
  await sql(primary, 'create table lost as select generate_series(1, 7) as n');
  await sql(primary, 'drop table lost');
  const segment = await archiveAll(primary);
  await archiveAll(primary);
  await failOver(primary, standby);
  configure(world, standby, setup);
  await sql(standby, 'alter system set wal_keep_size = 0');
  await sql(standby, 'select pg_reload_conf()');
  await archiveAll(standby);
  await sql(standby, 'checkpoint');
  assert(!existsSync(join(standby.data, 'pg_wal', segment)), 'the search will not need the archive');
  await openTableCommand(world, standby).restore('lost');
  assert.equal(await readValue(standby, 'select sum(n) from lost_restored'), '28');
}

async function refuseBadCalls(world: World): Promise<void> {
  const primary = await startPrimary(world);
  const { refuse } = openTableCommand(world, primary);
  await refuse(/no backup leads/, 'rows');
  await openTableCommand(world, await startStandby(world, primary)).refuse(/does not run the primary/, 'rows');
  await take(world, primary);
  for (const name of ['a b', '"open', 'a.b.c', 'n'.repeat(64)]) await refuse(/is not the name of a table/, name);
  await refuse(/reserved/, 'rows', '--as=pg_temp.rows');
  await refuse(/public.rows exists/, 'rows', '--as=ROWS');
  await refuse(/no open database other/, 'rows', '--database=other');
  await refuse(/in the future/, 'rows', '--to=in 2h');
  await refuse(/oldest backup has ended/, 'rows', '--to=2 days ago');
  await refuse(/had no table public.never/, 'never', '--to=0s ago');
  await refuse(/no table had those OIDs/, 'rows', '--to=latest', '--oid=1/1259');
  await sql(primary, 'create role gone; alter table rows owner to gone; create unlogged table fast as select 1');
  await sql(primary, 'drop table fast, rows; drop role gone');
  await refuse(/was unlogged/, 'fast');
  await refuse(/owner gone no longer exists/, 'rows');
  assert.equal(await readValue(primary, "select count(*) from pg_class where relname ~ 'restor'"), '0');
}

async function refuseWithoutRoom(world: World): Promise<void> {
  const [primary, volume] = [await startPrimary(world), join(world.root, 'small')];
  mountVolume(world.rig, volume, '8m');
  await sql(primary, `create tablespace small location '${volume}'`);
  await sql(primary, "create table wide tablespace small as select repeat('x', 1000) from generate_series(1, 4000)");
  await take(world, primary);
  await openTableCommand(world, primary).refuse(/small has .* free, but the copy needs/, 'wide', '--to=latest');
}

/** PostgreSQL reads a short file without an error. An index is built again, so its loss does not matter. */
async function refuseLostPages(world: World): Promise<void> {
  const primary = await startPrimary(world, 'autovacuum = off');
  await sql(primary, 'create table short as select generate_series(1, 1000)');
  await sql(primary, 'insert into rows values (1); create index by_n on rows (n)');
  await sql(primary, 'checkpoint');
  for (const [name, bytes] of Object.entries({ short: 12_288, by_n: 0 }))
    truncateSync(join(primary.data, await readValue(primary, `pg_relation_filepath('${name}')`)), bytes);
  await expectJob(world, primary, { run: 'backup take', code: 1, says: /is kept, but this server has lost data/ });
  await sql(primary, 'drop table short, rows');
  const { refuse, restore } = openTableCommand(world, primary);
  await refuse(/public.short has lost pages.*--from/, 'short');
  assert.equal((await restore('rows')).rows, 1);
}

async function restoreWithoutArchiver(world: World): Promise<void> {
  const primary = await startPrimary(world);
  await take(world, primary);
  await sql(primary, "alter system set archive_command = 'false'");
  await sql(primary, 'select pg_reload_conf()');
  await untilTrue(primary, 'select failed_count > 0 from pg_stat_archiver, pg_current_xact_id(), pg_switch_wal()');
  await sql(primary, 'insert into rows select generate_series(1, 30000)');
  const { restore } = openTableCommand(world, primary);
  assert.equal((await restore('rows', '--to=latest', '--as=latest')).rows, 30_000);
  await sql(primary, 'drop table rows');
  assert.equal((await restore('rows')).rows, 30_000);
}

const formatGateSql = (body: string): string =>
  `create or replace function gate() returns bool language plpgsql as 'begin ${body} return true; end'`;

/** The constraint holds the command after it has inserted all rows. */
async function interruptCopy(world: World): Promise<void> {
  const primary = await startPrimary(world, '', 16);
  await sql(
    primary,
    `${formatGateSql('')}; create table large (n int check (gate()), filler text);
    insert into large select n, repeat(md5(n::text), 200) from generate_series(1, 6000) n`,
  );
  await take(world, primary);
  await sql(primary, `drop table large; ${formatGateSql('perform pg_sleep(3600);')}`);
  const sessions = "pg_stat_activity where application_name = 'cfha backup restore-table'";
  for (const signal of ['SIGINT', 'SIGKILL'] as const) {
    const { child, output, ended } = startJob(world, primary, ['backup', 'restore-table', 'large']);
    await untilTrue(primary, `select count(*) = 1 from ${sessions} and wait_event = 'PgSleep'`);
    child.kill(signal);
    await ended;
    assert.equal(child.exitCode, signal === 'SIGINT' ? 130 : null, output());
    assert.equal(existsSync(join(world.root, 'cfha-temporary')), signal === 'SIGKILL');
    await untilTrue(primary, `select count(*) = 0 from ${sessions}`);
    assert.equal(await readValue(primary, "select count(*) from pg_class where relname ~ '^large|restor'"), '0');
  }
  await sql(primary, formatGateSql(''));
  await openTableCommand(world, primary).restore('large');
  const intact = 'select count(distinct n) from large_restored where filler = repeat(md5(n::text), 200)';
  assert.equal(await readValue(primary, intact), '6000');
  assert(!existsSync(join(world.root, 'cfha-temporary')), 'the restored backup is left');
}

export const tableCases: readonly Case<World>[] = [
  {
    name: 'restore-table: a dropped table comes back once, and the plan writes nothing',
    level: 'release',
    covers: ['backup restore-table', 'backup restore-table --plan'],
    play: restoreDroppedTable,
  },
  { name: 'restore-table: a call that cannot succeed is refused with its cause', level: 'full', play: refuseBadCalls },
  { name: 'restore-table: a table that would fill its volume is refused', level: 'full', play: refuseWithoutRoom },
  { name: 'restore-table: a table comes back while archiving fails', level: 'full', play: restoreWithoutArchiver },
  { name: 'restore-table: a table that has lost pages is refused', level: 'full', play: refuseLostPages },
  {
    name: 'restore-table: Ctrl-C and SIGKILL leave no table, and the next run succeeds',
    level: 'full',
    play: interruptCopy,
  },
  ...(['pgbackrest', 'barman'] as const).flatMap((tool) =>
    onReleases({
      tool,
      name: 'restore-table finds a DROP in the archive, before a failover',
      play: (world) => restoreFromTool(world, tool),
    }),
  ),
];
