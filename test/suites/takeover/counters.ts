// Autovacuum's counters after a promotion or a crash.
import { deepEqual, equal, rejects } from 'node:assert/strict';
import { openSession } from '../../../lib/postgres/client/session.ts';
import { createCounterKeeper } from '../../../lib/postgres/counters/keeper.ts';
import { restoreCounters } from '../../../lib/postgres/counters/restoration.ts';
import { askForValue } from '../../../lib/postgres/transactions/open.ts';
import { startPrimary, startStandby, untilReplayed, type World } from '../../harness/backup/servers.ts';
import {
  follow,
  loginAt,
  promote,
  readValue,
  sql,
  start,
  stop,
  untilTrue,
  type Instance,
} from '../../harness/postgres/instance.ts';
import type { Case } from '../../harness/suite/case.ts';
import { expect, waitUntil } from '../../harness/waiting.ts';

const settings = 'archive_mode = off\nautovacuum_naptime = 1d';
const restore = (server: Instance) => restoreCounters(loginAt(server), new AbortController().signal);
const asOwner = (server: Instance, text: string) =>
  askForValue({ ...loginAt(server, 'app', 'app'), settings: { search_path: 'public' } }, text);

const formatBloatSql = (table: string, options = ''): string =>
  `create table ${table} ${options} as select generate_series(1, 10000) n; delete from ${table} where n > 1000;`;

const untilDead = (server: Instance, table: string, rows: number) =>
  waitUntil(
    `${table} has ${rows} dead rows`,
    async () => (await asOwner(server, `select pg_stat_get_dead_tuples('${table}'::regclass)`)) === String(rows),
    30,
  );

async function startApplication(world: World, text: string): Promise<Instance> {
  const primary = await startPrimary(world, settings);
  await sql(primary, 'create role app login');
  await sql(primary, 'create database app owner app');
  await asOwner(primary, text);
  return primary;
}

async function switchOver(from: Instance, to: Instance): Promise<void> {
  await untilReplayed(from, to);
  await stop(from, 'fast');
  expect(await promote(to), 'no promotion');
  follow(from, to);
  await start(from);
}

async function promoteTwice(world: World): Promise<void> {
  const first = await startApplication(
    world,
    `${formatBloatSql('"a; $$ b"')} ${formatBloatSql('manual', 'with (autovacuum_enabled = off)')}
    create table wide (t text); alter table wide alter t set storage external; insert into wide select repeat('x', 3000000); delete from wide;
    alter database app set default_transaction_read_only = on; alter database app set role = app; alter database app set statement_timeout = 1`,
  );
  const second = await startStandby(world, first);
  await switchOver(first, second);
  await untilDead(second, 'manual', 0);
  const { restored, failures, isUnfinished } = await restore(second);
  deepEqual({ restored, failures, isUnfinished }, { restored: 3, failures: [], isUnfinished: false });
  for (const table of ['"a; $$ b"', 'manual']) await untilDead(second, table, 9000);
  equal(await asOwner(second, "select string_agg(tablename, '') from pg_stats where schemaname = 'public'"), 'a; $$ b');
  await sql(second, 'select pg_sleep(1)'); // The time of a promotion has whole seconds.
  equal((await restore(second)).restored, 0);
  await switchOver(second, first);
  await asOwner(first, 'delete from manual where n > 500');
  await switchOver(first, second);
  await restore(second);
  await untilDead(second, 'manual', 9500);
}

/** The functions are replaced after their indexes are built. */
const obstaclesSql = `${['slow', 'failing', 'locked', 'plain'].map((table) => formatBloatSql(table)).join('')}
 create function linger(n int) returns int immutable language plpgsql as 'begin return n; end';
 create function fail(n int) returns int immutable language plpgsql as 'begin return n; end';
 create index on slow (linger(n)); create index on failing (fail(n));
 create or replace function linger(n int) returns int immutable language plpgsql as 'begin perform pg_sleep(60); return n; end';
 create or replace function fail(n int) returns int immutable language plpgsql as 'begin raise ''run as %'', current_user; end'`;

async function yieldToClients(world: World): Promise<void> {
  const primary = await startApplication(world, obstaclesSql);
  const untilLingering = () => untilTrue(primary, "select true from pg_stat_activity where wait_event = 'PgSleep'");
  const holder = await openSession(loginAt(primary, 'app', 'app'));
  await holder.query('begin; lock public.locked');
  const [{ restored, failures, isUnfinished }] = await Promise.all([
    restore(primary),
    untilLingering().then(() => asOwner(primary, "set lock_timeout = '3s'; alter table slow add m int")),
  ]);
  deepEqual(
    { restored, failures, isUnfinished },
    { restored: 1, failures: ['public.failing in app: run as app'], isUnfinished: true },
  );
  holder.end();
  const stopped = new AbortController();
  await Promise.all([
    rejects(restoreCounters(loginAt(primary), stopped.signal)),
    untilLingering().then(() => stopped.abort()),
  ]);
  await Promise.all([restore(primary), untilLingering().then(() => sql(primary, 'drop database app'))]);
}

async function crashBackend(world: World): Promise<void> {
  const primary = await startApplication(world, formatBloatSql('queue'));
  const keep = createCounterKeeper({ delayMs: 0, retryMs: 500 });
  const lines: string[] = [];
  const own = { findTarget: () => Promise.resolve(loginAt(primary)), log: (line: string) => void lines.push(line) };
  const hasPassed = (times: number) => () => {
    keep(own);
    return lines.filter((line) => line.includes('tables done: 1,')).length === times;
  };
  try {
    await waitUntil('the first pass', hasPassed(1), 30);
    process.kill(
      Number(await readValue(primary, "select pid from pg_stat_activity where backend_type = 'walwriter'")),
      'SIGKILL',
    );
    await waitUntil('a pass after the crash', hasPassed(2), 60);
    await untilDead(primary, 'queue', 9000);
  } finally {
    keep(undefined);
  }
}

export const counterCases: readonly Case<World>[] = [
  { level: 'release', name: 'counters: each promotion restores them once, also on a former primary', play: promoteTwice },
  { level: 'release', name: 'counters: the work yields to clients, and passes locked and failing tables', play: yieldToClients },
  { level: 'release', name: 'counters: a restart after a crash restores them', play: crashBackend },
]; // prettier-ignore
