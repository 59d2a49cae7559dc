// Autovacuum's counters after a promotion or a crash.
import { deepEqual, equal, rejects } from 'node:assert/strict';
import { openSession } from '../../../../lib/postgres/client/session.ts';
import { createBlame, createCounterKeeper } from '../../../../lib/postgres/counters/keeper.ts';
import { formatClearingSql, formatNoteQuery, type SkippedTable } from '../../../../lib/postgres/attempts/note.ts';
import { restoreCounters } from '../../../../lib/postgres/counters/restoration.ts';
import { askForValue } from '../../../../lib/postgres/transactions/open.ts';
import { createApplicationMeter } from '../../../../status/collect/application/meter.ts';
import { startPrimary, startStandby, untilReplayed, type World } from '../../../harness/backup/servers.ts';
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
} from '../../../harness/postgres/instance.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { expect, waitUntil } from '../../../harness/waiting.ts';

const settings = 'archive_mode = off\nautovacuum_naptime = 1d';
const restore = (server: Instance) => restoreCounters(loginAt(server), new AbortController().signal);
const asOwner = (server: Instance, text: string) =>
  askForValue({ ...loginAt(server, 'app', 'app'), settings: { search_path: 'public' } }, text);

const untilLingering = (server: Instance) =>
  untilTrue(server, "select true from pg_stat_activity where wait_event = 'PgSleep'");
const listNames = (skipped: readonly SkippedTable[]) => skipped.map(({ name, error = 'crash' }) => `${name}: ${error}`);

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
  const holder = await openSession(loginAt(primary, 'app', 'app'));
  await holder.query('begin; lock public.locked');
  const [{ restored, skipped, isUnfinished }] = await Promise.all([
    restore(primary),
    untilLingering(primary).then(() => asOwner(primary, "set lock_timeout = '3s'; alter table slow add m int")),
  ]);
  deepEqual(
    { restored, skipped: listNames(skipped), isUnfinished },
    { restored: 1, skipped: ['public.failing: run as app'], isUnfinished: true },
  );
  holder.end();
  const stopped = new AbortController();
  await Promise.all([
    rejects(restoreCounters(loginAt(primary), stopped.signal)),
    untilLingering(primary).then(() => stopped.abort()),
  ]);
  await Promise.all([restore(primary), untilLingering(primary).then(() => sql(primary, 'drop database app'))]);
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

/** Tables whose ANALYZE waits, and one that follows them. */
const formatLingeringSql = (tables: readonly string[]): string =>
  `create function linger(n int) returns int immutable language plpgsql as 'begin return n; end';
  ${tables.map((table) => `${formatBloatSql(table)} create index on ${table} (linger(n));`).join('')} ${formatBloatSql('plain')}
  create or replace function linger(n int) returns int immutable language plpgsql as 'begin perform pg_sleep(600); return n; end'`;
const repairSql =
  "create or replace function linger(n int) returns int immutable language plpgsql as 'begin return n; end'";

/** Kills the backend that analyzes, as the OOM killer would. */
async function crashDuringPass(server: Instance): Promise<void> {
  const kill = async (): Promise<void> => {
    await untilLingering(server);
    process.kill(
      Number(await readValue(server, "select pid from pg_stat_activity where wait_event = 'PgSleep'")),
      'SIGKILL',
    );
  };
  await Promise.all([rejects(restore(server)), kill()]);
}

async function rememberCrashes(world: World): Promise<void> {
  const first = await startApplication(world, formatLingeringSql(['one', 'two']));
  const second = await startStandby(world, first);
  await crashDuringPass(first);
  await stop(first, 'immediate');
  expect(await promote(second), 'no promotion');
  await crashDuringPass(second);
  await waitUntil('the restart', () => readValue(second, 'select 1').then(Boolean, () => false), 60);
  const halted = await restore(second);
  deepEqual([halted.restored, listNames(halted.skipped)], [0, ['public.one: crash', 'public.two: crash']]);
  const { skipped } = await createApplicationMeter()(loginAt(second), { repuser: 'none', monitor_user: '' });
  deepEqual(
    skipped,
    halted.skipped.map((one) => ({ ...one, work: 'counters' })),
  );
  await asOwner(second, 'drop table one');
  const resumed = await restore(second);
  deepEqual([resumed.restored, listNames(resumed.skipped)], [1, ['public.two: crash']]);
  await asOwner(second, `${repairSql}; analyze two`);
  await waitUntil('the end of the note', async () => (await restore(second)).skipped.length === 0, 30);
  equal(await readValue(second, `select (${formatNoteQuery('counters')} is null)::text`), 'true');
}

/** Only the process that crashes gets no warning from the postmaster. */
async function blameOnlyOwnCrash(world: World): Promise<void> {
  const server = await startApplication(world, formatLingeringSql(['slow']));
  const blame = createBlame();
  const pass = () => restoreCounters(loginAt(server), new AbortController().signal, { blame });
  const crash = async (victim: string): Promise<void> => {
    const kill = async () => {
      await untilLingering(server);
      process.kill(Number(await readValue(server, `select pid from pg_stat_activity where ${victim}`)), 'SIGKILL');
    };
    await Promise.all([rejects(pass()), kill()]);
    await waitUntil('the restart', () => readValue(server, 'select 1').then(Boolean, () => false), 60);
  };
  await crash("backend_type = 'background writer'");
  await asOwner(server, repairSql);
  deepEqual([(await pass()).skipped, blame.readOwn()], [[], undefined]);
  await asOwner(server, `drop table slow, plain; drop function linger; ${formatLingeringSql(['guilty'])}`);
  await readValue(server, 'select pg_stat_reset()::text');
  await stop(server, 'immediate');
  await start(server);
  await crash("wait_event = 'PgSleep'");
  deepEqual(listNames((await pass()).skipped), ['public.guilty: crash']);
}

async function forgiveShutdown(world: World): Promise<void> {
  const first = await startApplication(world, formatLingeringSql(['slow']));
  const second = await startStandby(world, first);
  await Promise.all([rejects(restore(first)), untilLingering(first).then(() => switchOver(first, second))]);
  await asOwner(second, repairSql);
  const { restored, skipped } = await restore(second);
  deepEqual({ restored, skipped }, { restored: 2, skipped: [] });
}

async function rememberTimeout(world: World): Promise<void> {
  const primary = await startApplication(world, formatLingeringSql(['slow']));
  const { skipped } = await restoreCounters(loginAt(primary), new AbortController().signal, { limitMs: 5000 });
  deepEqual(
    skipped.map(({ name, error }) => [name, error !== undefined]),
    [['public.slow', true]],
  );
  await untilTrue(primary, "select count(*) = 0 from pg_stat_activity where wait_event = 'PgSleep'");
  await stop(primary, 'fast');
  await start(primary);
  deepEqual((await restore(primary)).skipped, skipped);
}

async function leaveOthersAlone(world: World): Promise<void> {
  const primary = await startApplication(
    world,
    `${formatBloatSql('parent')} create table child () inherits (parent) with (autovacuum_enabled = off); insert into child table parent`,
  );
  const holder = await openSession(loginAt(primary));
  await holder.query('begin; alter database app rename to other');
  const { restored, isUnfinished } = await restore(primary);
  deepEqual({ restored, isUnfinished }, { restored: 0, isUnfinished: true });
  equal(await readValue(primary, 'select count(*) from pg_locks where not granted'), '0');
  await holder.query("rollback; comment on tablespace pg_global is 'ours'");
  await rejects(restore(primary), /a comment that is not cfha's/);
  await holder.query(formatClearingSql('counters'));
  holder.end();
  equal((await restore(primary)).restored, 2);
  equal(await asOwner(primary, "select count(*) from pg_stats where tablename = 'child'"), '0');
}

export const counterCases: readonly Case<World>[] = [
  {
    level: 'release',
    name: 'counters: each promotion restores them once, also on a former primary',
    play: promoteTwice,
  },
  {
    level: 'release',
    name: 'counters: the work yields to clients, and passes locked and failing tables',
    play: yieldToClients,
  },
  { level: 'release', name: 'counters: a restart after a crash restores them', play: crashBackend },
  {
    level: 'release',
    name: 'counters: no server repeats a statement that has crashed one, and two crashes end the work',
    play: rememberCrashes,
  },
  { level: 'release', name: 'counters: the crash of another process blames no table', play: blameOnlyOwnCrash },
  { level: 'release', name: 'counters: a switchover during a statement skips no table', play: forgiveShutdown },
  { level: 'release', name: 'counters: a statement that exceeds its limit is not repeated', play: rememberTimeout },
  {
    level: 'release',
    name: 'counters: a locked database, a foreign comment and a child without autovacuum are left alone',
    play: leaveOthersAlone,
  },
];
