// Full disks, tablespaces, odd databases, timeouts and many relations.
import { chmodSync, mkdirSync, readFileSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import {
  expectJob,
  flipByte,
  readValue,
  startJob,
  startPrimary,
  untilTrue,
  type World,
} from '../../harness/backup/servers.ts';
import { sql, type Instance } from '../../harness/postgres/instance.ts';
import { runScript } from '../../harness/production/database.ts';
import { mountVolume } from '../../harness/production/stage.ts';
import type { Case } from '../../harness/suite/case.ts';
import { expect } from '../../harness/waiting.ts';
import { bloatSql, invalidSql } from '../../harness/postgres/bloat.ts';

const run = (server: Instance, script: string, database = 'postgres') => runScript(server, script, database);

function startQuiet(world: World, settings = ''): Promise<Instance> {
  world.settings = { scan: { rate_mb: 1000 }, maintenance: { tables: ['queue'], max_commit_ms: 5000 } };
  return startPrimary(world, `archive_mode = off\nautovacuum = off\n${settings}`);
}

/** Creates a tablespace on a file system of 8 MB, and returns its path. */
async function addTablespace(world: World, server: Instance, name: string): Promise<string> {
  const path = join(world.root, `${name} "volume"`);
  mountVolume(world.rig, path, '8m');
  await sql(server, `create tablespace ${name} location '${path}'`);
  return path;
}

/** Fills a file system up to this many free kB. Returns a function that frees the space. */
function fillUp(path: string, freeKb: number): () => void {
  const { bavail, bsize } = statfsSync(path);
  writeFileSync(join(path, 'filler'), Buffer.alloc(bavail * bsize - freeKb * 1024));
  return () => rmSync(join(path, 'filler'));
}

async function lackRoom(world: World): Promise<void> {
  const primary = await startQuiet(world, 'maintenance_work_mem = 1MB');
  const [ssd, sorts] = [await addTablespace(world, primary, 'ssd'), await addTablespace(world, primary, 'sorts')];
  await run(
    primary,
    `${bloatSql.replace('20000', '200000')}; vacuum analyze queue;
    alter index "queue; x" set tablespace ssd; alter database postgres set temp_tablespaces = sorts`,
  );
  // The reserve is 819 kB, and the new index has 450 kB.
  for (const path of [ssd, sorts]) {
    const free = fillUp(path, 1000);
    const output = await expectJob(world, primary, {
      run: 'maintain-tables',
      code: 3,
      says: /the task needs .* and a reserve/,
    });
    expect(output.includes(`stopped: ${path}`) && !output.includes('dropped'), output);
    free();
  }
  await sql(primary, "select setval('brake', 2)");
  const job = startJob(world, primary, ['maintain-tables']);
  await untilTrue(primary, "select true from pg_stat_activity where wait_event = 'PgSleep'");
  const free = fillUp(ssd, 500);
  await job.ended;
  expect(job.output().includes('needs a reserve') && (await readValue(primary, invalidSql)) === '', job.output());
  free();
  await sql(primary, "select setval('brake', 1)");
  await expectJob(world, primary, { run: 'maintain-tables', says: /MB freed/ });
}

async function passOddDatabases(world: World): Promise<void> {
  const primary = await startQuiet(world, 'max_prepared_transactions = 1');
  await run(primary, "create database barred; create database bytes template template0 encoding 'SQL_ASCII'");
  await run(
    primary,
    String.raw`set client_encoding = 'SQL_ASCII'; create extension amcheck; ${bloatSql}; vacuum analyze queue;
        create schema other; create table other.queue as select generate_series(1, 20000) id; create index locked on other.queue (id); analyze other.queue;
    do $$ begin execute format('create index %I on other.queue (id)', E'gr\xf6\xdfe'); end $$;
    begin; reindex index other.locked; prepare transaction 'forgotten'`,
    'bytes',
  );
  const rules = join(primary.data, 'pg_hba.conf');
  writeFileSync(rules, `local barred all reject\n${readFileSync(rules, 'utf8')}`);
  await sql(primary, 'select pg_reload_conf()');
  const plan = /reindex bytes\.public\.queue; x[^]*DATABASE_UNREAD\] the database barred/;
  await expectJob(world, primary, { run: 'maintain-tables --plan', code: 3, says: plan });
  await run(primary, "rollback prepared 'forgotten'", 'bytes');
  await expectJob(world, primary, { run: 'maintain-tables', code: 3, says: /kB freed[^]*a database cannot be read/ });
  await expectJob(world, primary, {
    run: 'scan',
    says: /indexes of bytes[^]*Not tested: the order of the indexes of barred/,
  });
}

async function outlastTimeouts(world: World): Promise<void> {
  const primary = await startQuiet(world);
  await run(
    primary,
    `${bloatSql}; vacuum analyze queue; select setval('brake', 2);
    select format('alter system set %s = 1000', name) from pg_settings where name ~ '^(transaction|idle_session)_timeout' \\gexec
    select pg_reload_conf()`,
  );
  const job = startJob(world, primary, ['maintain-tables']);
  const isOld =
    "select true from pg_stat_activity where wait_event = 'PgSleep' and xact_start < now() - interval '2 s'";
  await Promise.race([job.ended, untilTrue(primary, isOld)]);
  await sql(primary, "select setval('brake', 1)");
  await job.ended;
  expect(job.child.exitCode === 0 && job.output().includes('freed'), job.output());
}

async function scanTablespaces(world: World): Promise<void> {
  const primary = await startQuiet(world);
  await addTablespace(world, primary, 'ssd');
  const rows = 'as select generate_series(1, 1000) n';
  await run(primary, `create table fast tablespace ssd ${rows}; create table plain ${rows}; checkpoint`);
  const locate = async (name: string) =>
    join(primary.data, await readValue(primary, `pg_relation_filepath('${name}')`));
  const [fast, plain] = [await locate('fast'), await locate('plain')];
  // The files of a former version have LSNs of another cluster.
  const former = join(dirname(fast), '../../PG_12_201909212/1');
  mkdirSync(former, { recursive: true });
  writeFileSync(join(former, '1259'), Buffer.alloc(8192, 0x7f));
  await expectJob(world, primary, { run: 'scan', says: /no damage/ });
  for (const at of [8000, 3]) {
    flipByte(fast, at);
    const output = await expectJob(world, primary, {
      run: 'scan',
      code: 3,
      says: /public\.fast has a damaged page in pg_tblspc/,
    });
    expect(output.split('[DATA_DAMAGED]').length === 2, output);
    flipByte(fast, at);
  }
  // An unreadable file fails the base backup, but not the other passes.
  chmodSync(plain, 0);
  await expectJob(world, primary, { run: 'scan', code: 1, says: /indexes of postgres[^]*could not read all pages/ });
  flipByte(fast, 3);
  await expectJob(world, primary, { run: 'scan', code: 3, says: /public\.fast has a damaged page[^]*Not tested/ });
}

async function planManyIndexes(world: World): Promise<void> {
  const primary = await startQuiet(world, 'max_locks_per_transaction = 1000');
  world.settings = { maintenance: { tables: ['queue*'] } };
  await run(
    primary,
    `${bloatSql}; vacuum analyze queue; begin;
    select format('create table queue_%s (id int primary key)', n) from generate_series(1, 2100) n \\gexec
    commit`,
  );
  const plan = await expectJob(world, primary, { run: 'maintain-tables --plan', code: 3, says: /reindex .*queue; x/ });
  const advised = plan.split('[AUTOVACUUM_LATE]').length - 1;
  expect(advised === 2101, `advice for ${advised} tables`);
}

export const obstacleCases: readonly Case<World>[] = [
  {
    level: 'full',
    name: 'room: a rebuild needs room for the index and its sort, and stops at the reserve',
    play: lackRoom,
  },
  {
    level: 'full',
    name: 'scan: damage in a tablespace is named, also beside an unreadable file',
    play: scanTablespaces,
  },
  {
    level: 'full',
    name: 'odd objects: a barred database, a name that is no UTF-8 and a locked index stop nothing else',
    play: passOddDatabases,
  },
  {
    level: 'full',
    name: 'timeouts: a rebuild outlasts transaction_timeout and idle_session_timeout',
    play: outlastTimeouts,
  },
  {
    level: 'full',
    name: 'many relations: the plan is complete with more tables than one answer has',
    play: planManyIndexes,
  },
];
