// cfha backup restore-table finds the commit of a DROP. The server's own commit timestamps show which one that is.
import assert from 'node:assert/strict';
import { failOver, startPrimary, startStandby, take } from '../../../harness/backup/servers.ts';
import { openTableCommand } from '../../../harness/backup/table.ts';
import { readValue, type Instance } from '../../../harness/postgres/instance.ts';
import { runScript } from '../../../harness/production/database.ts';
import type { ProductionCase, Stage } from '../../../harness/production/stage.ts';

const settings = 'track_commit_timestamp = on\nautovacuum = off\nmax_prepared_transactions = 2\nwal_compression = on';

/** Returns the time of the script's last commit. */
async function commit(server: Instance, script: string): Promise<string> {
  await runScript(server, script, 'postgres');
  return readValue(server, 'select timestamp from pg_last_committed_xact()');
}

async function expectSameTime(server: Instance, found: string | null, expected: string): Promise<void> {
  const isSame = await readValue(server, `'${String(found)}'::timestamptz = '${expected}'`);
  assert.equal(isSame, 'true', `the DROP is from ${expected}, not from ${String(found)}`);
}

/** Each script ends with the DROP. The commit for `many` spans dozens of pages. */
const histories = {
  rows: 'vacuum full rows; truncate rows; drop table rows',
  renamed: 'create table first (n int); alter table first rename to renamed; drop table renamed',
  replaced: 'create table replaced (); begin; savepoint s; drop table replaced; create table replaced (); commit',
  twice: 'create table twice (); drop table twice; create table twice (); drop table twice',
  'again.twice': 'create schema again create table twice (); drop schema again cascade',
  replayed: `create table replayed (); select pg_replication_origin_create('o');
    select pg_replication_origin_session_setup('o'), pg_replication_origin_xact_reset(); drop table replayed`,
  'many.t7': String.raw`create schema many; select format('create table many.t%s (n int)', generate_series(1, 600)) \gexec
    drop schema many cascade`,
  hollow: 'create table hollow (n int) partition by list (n); drop table hollow',
  nested: `create table nested (n int); begin; savepoint a; drop table nested; rollback to a;
    alter table nested alter n type int8; savepoint b; drop table nested; release b; commit`,
  prepared:
    "create table prepared as select 1; begin; drop table prepared; prepare transaction 'p'; commit prepared 'p'",
};

const distractions = `create schema again; create table twice (); truncate twice; vacuum full twice;
  begin; drop table twice; rollback;
  begin; savepoint s; drop table twice; rollback to s; truncate twice; commit;
  begin; drop table twice; prepare transaction 'r'; rollback prepared 'r';
  revoke all on twice from public; alter table twice rename to moved;
  create temp table rows (); drop table rows;
  create table alive (); begin; drop table alive; rollback;
  select pg_logical_emit_message(true, 'longer than two segments', repeat('x', 2500000));
  \\connect template1
  create table rows (); drop table rows;`;

async function findEachDrop(stage: Stage): Promise<void> {
  const primary = await startPrimary(stage, settings);
  const standby = await startStandby(stage, primary);
  await take(stage, primary);
  const times = new Map<string, string>();
  for (const [table, script] of Object.entries(histories)) times.set(table, await commit(primary, script));
  await failOver(primary, standby);
  await commit(standby, distractions);
  const { findDrop, refuse, restore } = openTableCommand(stage, standby);
  for (const [table, time] of times) await expectSameTime(standby, await findDrop(table), time);
  await refuse(/has no DROP of public.alive/, 'alive');
  assert.equal((await restore('prepared')).rows, 1);
}

async function passOverLookalikes(stage: Stage): Promise<void> {
  const primary = await startPrimary(stage, settings);
  await take(stage, primary);
  const first = await commit(primary, 'insert into rows values (1), (2), (3); drop table rows');
  await take(stage, primary);
  await commit(
    primary,
    `begin; create table rows (n int); alter table rows alter n type int8; commit;
    create table other (); begin; alter table rows owner to pg_monitor; truncate rows; drop table other; commit`,
  );
  const { findDrop, restore } = openTableCommand(stage, primary);
  const result = await restore('rows');
  assert.equal(result.rows, 3);
  await expectSameTime(primary, result.dropped_at, first);
  const earlier = await commit(primary, 'drop table rows, rows_restored');
  const last = await commit(primary, 'create table rows (); drop table rows');
  await expectSameTime(primary, await findDrop('rows', '--dropped-before', last), earlier);
}

export const tableSearchCases: readonly ProductionCase[] = [
  { name: 'restore-table: each kind of DROP is found across a failover', level: 'full', play: findEachDrop },
  {
    name: 'restore-table: commits that only look like the DROP are passed over',
    level: 'full',
    play: passOverLookalikes,
  },
];
