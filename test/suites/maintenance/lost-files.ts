// cfha scan tells files that are lost or cut from those that the server removes and shortens itself.
import { appendFileSync, rmSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import {
  untilTrue,
  expectJob,
  readValue,
  startPrimary,
  startStandby,
  type World,
} from '../../harness/backup/servers.ts';
import { postgres, sql, type Instance } from '../../harness/postgres/instance.ts';
import type { Case } from '../../harness/suite/case.ts';
import { expect } from '../../harness/waiting.ts';

async function findLostFiles(world: World): Promise<void> {
  world.settings = { scan: { rate_mb: 1000 } };
  const primary = await startPrimary(world, 'archive_mode = off\nautovacuum = off');
  for (const name of ['gone', 'cut', 'emptied', 'split', 'extended'])
    await sql(primary, `create table ${name} as select generate_series(1, 1000) as n`);
  await sql(primary, 'create index sorted on rows (n)');
  await sql(primary, 'vacuum emptied');
  const standby = await startStandby(world, primary);
  const locate = async (name: string) =>
    join(standby.data, await readValue(primary, `pg_relation_filepath('${name}')`));
  rmSync(await locate('gone'));
  truncateSync(await locate('cut'), 12_288);
  for (const name of ['emptied', 'sorted']) truncateSync(await locate(name));
  appendFileSync(`${await locate('split')}.1`, Buffer.alloc(8192));
  appendFileSync(await locate('extended'), Buffer.alloc(4096)); // what a full disk leaves
  const output = await expectJob(world, standby, { run: 'scan', code: 3, says: /Not tested: .*checksums of base/ });
  const named = output.match(/(?<=DATA_DAMAGED.*public\.)\w+/g) ?? [];
  expect(named.toSorted().join() === 'cut,emptied,gone,sorted,split', output);
}

const changes = [
  ['create database brief', 'drop database brief with (force)'],
  ['create table brief (n int primary key)', 'truncate brief', 'reindex table concurrently brief', 'drop table brief'],
  ['insert into rows select generate_series(1, 1000)', 'vacuum rows', 'delete from rows', 'vacuum rows'],
] as const;

async function repeat(server: Instance, statements: readonly string[], signal: AbortSignal): Promise<void> {
  while (!signal.aborted) for (const statement of statements) await sql(server, statement);
}

async function passBusyServers(world: World): Promise<void> {
  world.settings = { scan: { rate_mb: 1000 } };
  const primary = await startPrimary(world, 'archive_mode = off', 16);
  await sql(primary, 'create unlogged table fleeting as select 1 as n; create index on fleeting (n)');
  const standby = await startStandby(world, primary);
  const ended = new AbortController();
  const scanBoth = async (): Promise<void> => {
    for (const server of [primary, standby, primary, standby]) await expectJob(world, server, { run: 'scan' });
  };
  await Promise.all([
    scanBoth().finally(() => ended.abort()),
    ...changes.map((statements) => repeat(primary, statements, ended.signal)),
  ]);
}

async function passDroppedDatabase(world: World): Promise<void> {
  world.settings = { scan: { rate_mb: 1000 } };
  const primary = await startPrimary(world, 'archive_mode = off');
  await sql(primary, 'create database brief');
  const holder = postgres(world.rig, [
    'psql',
    '-h',
    primary.folder,
    'brief',
    '-c',
    'lock pg_extension; select pg_sleep(900)',
  ]);
  await untilTrue(primary, "select true from pg_stat_activity where wait_event = 'PgSleep'");
  const drop = async (): Promise<void> => {
    await untilTrue(primary, "select true from pg_stat_activity where wait_event_type = 'Lock' and query ~ 'amcheck'");
    await sql(primary, 'drop database brief with (force)');
  };
  await Promise.all([expectJob(world, primary, { run: 'scan', says: /brief, which was dropped/ }), drop(), holder]);
}

export const lostFileCases: readonly Case<World>[] = [
  {
    level: 'full',
    name: 'files: a database that is dropped during the scan fails nothing',
    play: passDroppedDatabase,
  },
  { level: 'full', name: 'files: a lost, emptied or cut file is found by name', play: findLostFiles },
  { level: 'full', name: 'files: concurrent drops and truncations are no damage', play: passBusyServers },
];
