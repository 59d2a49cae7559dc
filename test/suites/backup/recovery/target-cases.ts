// A restore reaches exactly its target, or says that it has not.
import assert from 'node:assert/strict';
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import {
  addServer,
  archiveAll,
  asPostgres,
  expectJob,
  failOver,
  readValue,
  startPrimary,
  startStandby,
  untilReplayed,
  take,
  type World,
} from '../../../harness/backup/servers.ts';
import { must, promote, sql, stop } from '../../../harness/postgres/instance.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { expect } from '../../../harness/waiting.ts';
import { addRow, expectRestore, queryRestore } from '../../../harness/backup/points.ts';

async function restoreBeforeDropDatabase(world: World): Promise<void> {
  const primary = await startPrimary(world, 'autovacuum = off');
  await sql(primary, 'create database app');
  await take(world, primary);
  await must(world.rig, ['psql', '-h', primary.folder, 'app', '-c', 'create table kept as select 42']);
  const { to } = await addRow(primary);
  await sql(primary, 'drop database app');
  const found = await queryRestore(world, primary, { to, database: 'app', queries: ['table kept'] });
  expect(found === '42\n', `the restored database has ${found}`);
}

async function restoreToMicrosecond(world: World): Promise<void> {
  const primary = await startPrimary(world, 'track_commit_timestamp = on');
  await take(world, primary);
  const timeSql = `select to_char(max(pg_xact_commit_timestamp(xmin)) at time zone 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.US"Z"') from rows`;
  let to = '000Z';
  while (to.endsWith('000Z')) to = await addRow(primary).then(() => readValue(primary, timeSql));
  await addRow(primary);
  const found = await queryRestore(world, primary, { to, queries: [timeSql] });
  expect(found === `${to}\n`, `the last commit of a restore to ${to} is from ${found}`);
}

async function keepIncompleteRestore(world: World): Promise<void> {
  const primary = await startPrimary(world, 'autovacuum = off');
  await sql(primary, 'create database closed');
  const psql = ['psql', '-XAtq', '-h', primary.folder, 'closed', '-c'] as const;
  const file = await must(world.rig, [...psql, "create table lost (n int); select pg_relation_filepath('lost')"]);
  await sql(primary, 'alter database closed allow_connections false');
  await sql(primary, 'checkpoint');
  rmSync(join(primary.data, file.trim()));
  await take(world, primary);
  const [into, says] = [join(world.root, 'new'), /the database closed: public.lost has no file/];
  await expectJob(world, primary, { run: `backup restore --to latest --into ${into}`, code: 1, says });
  expect(!existsSync(into) && existsSync(`${into}.cfha-incomplete/PG_VERSION`), 'the other databases are not kept');
  await expectJob(world, primary, { run: 'backup prove', code: 1, says });
}

async function refuseTimelineOfTestCopy(world: World): Promise<void> {
  const primary = await startPrimary(world);
  const copy = await startStandby(world, primary);
  await take(world, primary);
  await untilReplayed(primary, copy);
  expect(await promote(copy), 'the copy is not promoted');
  await addRow(copy);
  await archiveAll(copy);
  await stop(copy, 'immediate');
  await addRow(primary);
  const { rows } = await addRow(primary);
  await archiveAll(primary);
  await stop(primary, 'immediate');
  const says = /timeline 1 has a later one.*--timeline/;
  await expectJob(world, primary, { run: `backup restore --to latest --into ${world.root}/new`, code: 1, says });
  await expectRestore(world, primary, { to: 'latest --timeline 1', rows });
}

async function restorePreparedTransaction(world: World): Promise<void> {
  const primary = await startPrimary(world, 'autovacuum = off\nmax_prepared_transactions = 1');
  const standby = await startStandby(world, primary);
  await take(world, primary);
  await sql(primary, "begin; insert into rows values (7); prepare transaction 'open'");
  const { to } = await addRow(primary);
  await addRow(primary);
  const segment = await readValue(primary, 'pg_walfile_name(pg_current_wal_lsn())');
  await failOver(primary, standby);
  const { data } = addServer(world);
  await expectJob(world, standby, { run: `backup restore --to ${to} --into ${data}` });
  assert.equal(readdirSync(join(data, 'pg_twophase')).length, 1);
  assert(existsSync(join(world.archive, `00000002${segment.slice(8)}`)), 'the failover is in a later segment');
  for (const file of [segment, `archive_status/${segment}.ready`])
    assert(!existsSync(join(data, 'pg_wal', file)), `${file} is left, and a region would archive it`);
}

/** A checkpoint writes the file of each prepared transaction, so the backup gets some that are newer than its start. */
async function restorePreparedDuringBackup(world: World): Promise<void> {
  const primary = await startPrimary(world, 'autovacuum = off\nmax_prepared_transactions = 2000');
  // The copy reads the directory in any order, so some of these files delay it before pg_twophase.
  asPostgres('truncate', '--size=15M', ...Array.from({ length: 40 }, (_, n) => join(primary.data, `ballast-${n}`)));
  const backup = { isRunning: true };
  const taken = take(world, primary).finally(() => (backup.isRunning = false));
  let count = 0;
  while (backup.isRunning) {
    await sql(primary, `begin; insert into rows values (7); prepare transaction '${count++}'`);
    await sql(primary, 'checkpoint');
  }
  await taken;
  const { to } = await addRow(primary);
  await addRow(primary);
  await archiveAll(primary);
  const commits = Array.from({ length: count }, (_, id) => `commit prepared '${id}'`);
  const found = await queryRestore(world, primary, {
    to,
    queries: [...commits, 'select count(*) from rows where n = 7'],
  });
  assert.equal(found.trim().split('\n').at(-1), `${count}`);
}

export const targetCases: readonly Case<World>[] = [
  {
    level: 'full',
    name: 'a restore has the transactions that were prepared during the backup',
    play: restorePreparedDuringBackup,
  },
  {
    level: 'full',
    name: 'a restore to a time before DROP DATABASE has that database',
    play: restoreBeforeDropDatabase,
  },
  {
    level: 'full',
    name: 'a restore to the microsecond of a commit has that commit and its timestamp',
    play: restoreToMicrosecond,
  },
  {
    level: 'full',
    name: 'a lost table in a closed database fails the restore, which keeps the other data',
    play: keepIncompleteRestore,
  },
  {
    level: 'full',
    name: 'without a server, the timeline of a promoted test copy is not taken for the region’s',
    play: refuseTimelineOfTestCopy,
  },
  {
    level: 'full',
    name: 'a restore to just before a failover keeps a prepared transaction',
    play: restorePreparedTransaction,
  },
];
