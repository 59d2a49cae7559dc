// The restored server fits its data, and stays within its own directories.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expectJob, startJob, startPrimary, startServer, take, type World } from '../../../harness/backup/servers.ts';
import { ensureInstallation } from '../../../harness/postgres/installations.ts';
import { must, postgres, sql, stop } from '../../../harness/postgres/instance.ts';
import { say, type Case } from '../../../harness/suite/case.ts';
import { expect, waitUntil } from '../../../harness/waiting.ts';
import { addRow, expectRestore, queryRestore } from '../../../harness/backup/points.ts';

async function restoreRaisedLimit(world: World): Promise<void> {
  const primary = await startPrimary(world);
  await take(world, primary);
  await stop(primary, 'fast');
  await startServer(primary, 'max_prepared_transactions = 10');
  await sql(primary, "begin; create table undecided (); prepare transaction 'open'");
  const found = await queryRestore(world, primary, { to: 'latest', queries: ['select gid from pg_prepared_xacts'] });
  expect(found === 'open\n', `the restored server has the prepared transactions ${found}`);
  await expectJob(world, primary, { run: 'backup prove' });
}

async function restoreManyOrigins(plain: World): Promise<void> {
  const world = { ...plain, rig: { ...plain.rig, programs: await ensureInstallation(18, say) } };
  const primary = await startPrimary(world, 'max_active_replication_origins = 20');
  await sql(primary, "select pg_replication_origin_create('o' || n) from generate_series(1, 11) n");
  await sql(primary, "select pg_replication_origin_advance(roname, '0/1000') from pg_replication_origin");
  await take(world, primary);
  await expectRestore(world, primary, await addRow(primary));
}

async function proveManyTables(world: World): Promise<void> {
  const primary = await startPrimary(world, '', 16);
  const create =
    "for n in 1..15000 loop execute format('create table t%s (n int)', n); if n % 500 = 0 then commit; end if; end loop";
  await must(world.rig, ['psql', '-h', primary.folder, '-c', `do $$ begin ${create}; end $$`]);
  await take(world, primary);
  await expectJob(world, primary, { run: 'backup prove', says: /all tables are readable/ });
}

async function useTemporaryServer(world: World): Promise<void> {
  const primary = await startPrimary(world, "shared_preload_libraries = 'pg_stat_statements'");
  await sql(primary, 'create extension pg_stat_statements');
  await take(world, primary);
  const refusals = [
    ['port=1', /cannot change port/],
    ['work_mem', /must be NAME=VALUE/],
  ] as const;
  for (const [word, says] of refusals)
    await expectJob(world, primary, { run: `backup restore --to latest --temporary --set ${word}`, code: 2, says });
  const run = 'backup restore --to latest --temporary --set work_mem';
  await expectJob(world, primary, { run: `${run}=much`, code: 1, says: /invalid value for parameter "work_mem"/ });
  const { child, output, ended } = startJob(world, primary, `${run}=77MB`.split(' '));
  const options = await waitUntil('the server runs', () => Promise.resolve(/psql (.*)/.exec(output())?.[1]), 300);
  const psql = ['psql', '-XAt', ...options.split(' '), '-c'] as const;
  const found = await must(world.rig, [
    ...psql,
    "select current_setting('work_mem'), count(*) > 0 from pg_stat_statements",
  ]);
  expect(found === '77MB|t\n', `the added setting and the preloaded library give ${found}`);
  for (const file of [join(primary.data, 'escaped'), join(world.archive, 'escaped')]) {
    const { code } = await postgres(world.rig, [...psql, `copy rows to '${file}'`]);
    expect(code !== 0 && !existsSync(file), `the restored server has written ${file}`);
  }
  child.kill('SIGINT');
  await ended;
}

export const settingsCases: readonly Case<World>[] = [
  {
    level: 'full',
    name: 'a limit that was raised after the backup does not end the recovery',
    play: restoreRaisedLimit,
  },
  {
    level: 'full',
    name: 'PostgreSQL 18: a database with eleven replication origins is restored',
    play: restoreManyOrigins,
  },
  { level: 'full', name: 'the trial restore reads 15,000 tables', play: proveManyTables },
  {
    level: 'full',
    name: 'a temporary server has the preloaded libraries and added settings, and cannot write elsewhere',
    play: useTemporaryServer,
  },
];
