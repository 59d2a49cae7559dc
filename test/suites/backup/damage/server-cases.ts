// Backups of a server whose own files are lost or damaged.
import { existsSync, readdirSync, renameSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import {
  expectJob,
  flipByte,
  makeFolder,
  readValue,
  startPrimary,
  startServer,
  take,
  type World,
} from '../../../harness/backup/servers.ts';
import { must, sql, stop, type Instance } from '../../../harness/postgres/instance.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { expect } from '../../../harness/waiting.ts';
import { queryRestore } from '../../../harness/backup/points.ts';
import { listFolders, passDays } from '../stored.ts';

const locate = async (server: Instance, relation: string): Promise<string> =>
  join(server.data, await readValue(server, `pg_relation_filepath('${relation}')`));

async function whileStopped(server: Instance, change: () => void): Promise<void> {
  await stop(server, 'fast');
  change();
  await startServer(server);
}

async function addTablespace({ root }: World, primary: Instance): Promise<string> {
  const location = join(root, 'volume');
  makeFolder(location);
  await sql(primary, `create tablespace volume location '${location}'`);
  return location;
}

async function expectIncompleteRestore(world: World, primary: Instance, says: RegExp): Promise<void> {
  await expectJob(world, primary, { run: `backup restore --to latest --into ${world.root}/new`, code: 1, says });
  expect(existsSync(`${world.root}/new.cfha-incomplete/PG_VERSION`), 'the other data are not kept');
}

async function loseDatabase(world: World): Promise<void> {
  const primary = await startPrimary(world, 'autovacuum = off');
  const location = await addTablespace(world, primary);
  await sql(primary, 'create database shop tablespace volume');
  await take(world, primary);
  const [content, away] = [join(location, readdirSync(location)[0] ?? ''), join(world.root, 'away')];
  await whileStopped(primary, () => renameSync(content, away));
  const says = /the database shop: .* is missing/;
  for (const [run, code] of [
    ['backup take', 1],
    ['scan', 3],
    ['backup check', 3],
    ['backup prove', 1],
  ] as const)
    await expectJob(world, primary, { run, code, says });
  await expectIncompleteRestore(world, primary, says);
  await whileStopped(primary, () => renameSync(away, content));
  passDays(world, 4);
  await take(world, primary);
  expect(listFolders(world).length === 3, 'the last complete backup has expired');
}

async function failSurvey(world: World): Promise<void> {
  const primary = await startPrimary(world, 'autovacuum = off');
  await sql(primary, 'create database shop');
  await take(world, primary);
  await take(world, primary);
  passDays(world, 4);
  await must(world.rig, [
    'psql',
    '-h',
    primary.folder,
    'shop',
    '-c',
    'alter function pg_relation_filepath rename to other',
  ]);
  for (const run of ['backup take', 'scan'])
    await expectJob(world, primary, { run, code: 1, says: /the database shop: .*pg_relation_filepath/ });
  expect(listFolders(world).length === 3, 'a backup has expired, or the new one is not kept');
}

async function emptyTable(world: World): Promise<void> {
  const primary = await startPrimary(world, 'autovacuum = off');
  await sql(primary, 'insert into rows select generate_series(1, 1000)');
  await sql(primary, 'vacuum rows');
  const file = await locate(primary, 'rows');
  await whileStopped(primary, () => truncateSync(file));
  const says = /public\.rows has lost pages/;
  for (const run of ['backup take', 'backup prove']) await expectJob(world, primary, { run, code: 1, says });
  await expectIncompleteRestore(world, primary, says);
}

async function damageIndexPage(world: World): Promise<void> {
  const primary = await startPrimary(world, 'autovacuum = off');
  await addTablespace(world, primary);
  await sql(primary, 'insert into rows values (1); create index sorted on rows (n) tablespace volume');
  const file = await locate(primary, 'sorted');
  await whileStopped(primary, () => flipByte(file, 12_000));
  await expectJob(world, primary, { run: 'backup take', code: 1, says: /another node.*cfha scan.*REINDEX/ });
  flipByte(file, 8192 + 3); // pg_basebackup skips a page with such a high LSN
  await take(world, primary);
  for (const at of [12_000, 8192 + 3]) flipByte(file, at); // only the backup is damaged now
  await expectJob(world, primary, { run: 'backup prove', code: 1, says: /pg_tblspc\S+ has a damaged page/ });
}

async function readOddName(world: World): Promise<void> {
  const primary = await startPrimary(world);
  await sql(primary, "create database latin encoding 'LATIN1' template template0");
  const rename = "update pg_database set datname = 'b' || chr(252) || 'ro' where datname = 'latin'";
  await must(world.rig, ['psql', '-h', primary.folder, 'latin', '-c', rename]);
  await take(world, primary);
  await expectJob(world, primary, { run: 'backup prove --json', says: /"databases":\["b.ro"/ });
  const namesSql = "select md5(string_agg(datname, ' ' order by oid)) from pg_database";
  const restored = await queryRestore(world, primary, { to: 'latest', queries: [namesSql] });
  expect(restored.trim() === (await readValue(primary, namesSql)), 'the restore has renamed a database');
}

export const serverDamageCases: readonly Case<World>[] = [
  {
    level: 'full',
    name: 'source: a lost database is reported by each command, and expires no backup',
    play: loseDatabase,
  },
  {
    level: 'full',
    name: 'source: a failed search for lost files is no success, and expires no backup',
    play: failSurvey,
  },
  { level: 'full', name: 'source: an emptied table fails the backup and its restores', play: emptyTable },
  {
    level: 'full',
    name: 'source: a damaged index page fails the backup or the trial restore',
    play: damageIndexPage,
  },
  {
    level: 'full',
    name: 'source: a database whose name is not UTF-8 is read, and keeps its name',
    play: readOddName,
  },
];
