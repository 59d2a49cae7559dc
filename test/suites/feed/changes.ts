// Changes of a running feed on real servers: tables, their columns, and gaps that PostgreSQL itself does not report.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { editFeedFile, expectExit, mustFeed, runFeed } from '../../harness/feed/command.ts';
import type { World } from '../../harness/feed/servers.ts';
import { cfha } from '../../harness/health/site.ts';
import { port, promote, sql, start, stop, untilTrue, type Instance } from '../../harness/postgres/instance.ts';
import type { Case } from '../../harness/suite/case.ts';
import { expect, waitUntil } from '../../harness/waiting.ts';
import { readValue } from './cases.ts';
import { pausedRegionCase } from './paused-region.ts';
import { createLogins, startFeed, type Feed } from './servers.ts';

async function startStreaming(world: World): Promise<Feed & { readonly first: Instance; readonly second: Instance }> {
  const feed = await startFeed(world, 15);
  const [first, second] = feed.regions as [Instance, Instance];
  await createLogins(feed);
  await mustFeed(feed, 'init', '--yes');
  return { ...feed, first, second };
}

const readStatus = async (feed: Feed): Promise<string> => (await runFeed(feed, 'status', '--region', '10')).out;
const untilStatus = (feed: Feed, text: RegExp): Promise<boolean> =>
  waitUntil(`status has ${text.source}`, async () => text.test(await readStatus(feed)), 120);

async function applyStatements(world: World): Promise<void> {
  const feed = await startStreaming(world);
  const file = join(world.root, 'change.sql');
  const apply = (text: string, ...options: readonly string[]) => {
    writeFileSync(file, text);
    return runFeed(feed, `apply-ddl ${file}`, '--yes', ...options);
  };
  await expectExit(apply('alter table t1 add size int; commit'), 2, 'Nothing was changed');
  await expectExit(apply("update t1 set name = 'twice'"), 2, 'change rows');
  await expectExit(apply('drop table t1', '--plan'), 0, `2. execute ${file} in region 10`);
  const state = { isWriting: true };
  const writing = (async () => {
    while (state.isWriting) await sql(feed.first, 'insert into t1 (id) select max(id) + 1 from t1');
  })();
  const change =
    'alter table t1 drop name, add size int, alter ems_id type numeric; create table disks (id bigint primary key)';
  try {
    await sql(feed.second, 'create table disks ()');
    await expectExit(apply(change), 1, '--done 10');
    await untilStatus(feed, /schema, .* t1: the global table lacks the columns size/);
    await sql(feed.second, 'drop table disks');
    await expectExit(apply(change, '--done', '10'), 0, 'the global database is changed');
  } finally {
    state.isWriting = false;
    await writing;
  }
  await sql(feed.first, 'insert into disks values (10000000000001)');
  await expectExit(runFeed(feed, 'add-table sessions', '--yes'), 2, 'excludes');
  // The steps below would fail, or count other tables, if one of these plans had been performed.
  for (const command of ['pause', 'remove', 'drop-table t12'])
    await expectExit(runFeed(feed, command, '--plan', '--yes', '--json'), 0, '{"event":"plan","on":');
  await expectExit(runFeed(feed, 'drop-table t12', '--yes'), 0, 'remove t12');
  editFeedFile(feed, { exclude_tables: ['t12'] });
  await expectExit(runFeed(feed, 'add-table disks', '--yes'), 0, 'copied 24 of 24');
  await sql(feed.global, 'delete from t2');
  await expectExit(runFeed(feed, 'resync t2', '--plan', '--yes'), 0, '40 rows differ');
  await expectExit(runFeed(feed, 'resync t2'), 2, 'add --yes');
  await expectExit(runFeed(feed, 'resync t2', '--yes'), 0, '40 rows repaired');
  await expectExit(runFeed(feed, 'verify', '--load', '50'), 0, '24 tables compared, 0 rows differ');
}

/** The same server becomes the primary again, as a former primary does, and still has the slot. */
async function promoteAgain(server: Instance): Promise<void> {
  await stop(server, 'fast');
  writeFileSync(join(server.data, 'standby.signal'), '');
  await start(server);
  expect(await promote(server), 'the server was not promoted');
}

async function killRepairs(world: World): Promise<void> {
  const feed = await startStreaming(world);
  await sql(feed.global, "insert into t3 values (10000000700000, 'ahead'); delete from t9 where id = 10000000000001");
  await promoteAgain(feed.first);
  await untilStatus(feed, /lost, .* the region was promoted/);
  for (const step of ['stop the feed', 'not in the region', 'with a new slot']) {
    const repair = spawn(cfha(), ['feed', 'repair', feed.file, '--region', '10', '--load', '5', '--yes']);
    repair.stdout.on('data', (text: Buffer) => text.includes(step) && setTimeout(() => repair.kill('SIGKILL'), 30));
    await once(repair, 'exit');
    // On a busy machine the repair may be complete before the signal. Only then may the feed count as streaming.
    if ((await readStatus(feed)).includes('streaming')) await expectExit(runFeed(feed, 'verify'), 0, ' 0 rows differ');
  }
  const watch = spawn(cfha(), ['feed', 'repair', feed.file, '--watch', '1', '--yes'], { stdio: 'inherit' });
  await untilStatus(feed, /streaming/).finally(() => watch.kill());
  await expectExit(runFeed(feed, 'verify'), 0, ' 0 rows differ');
  await untilTrue(feed.first, 'select count(*) = 1 from pg_replication_slots', 'one slot remains');
  expect((await readValue(feed.global, 'select count(*) from pg_subscription')) === '2', 'a subscription is left over');
}

async function expectWatchRefusal(feed: Feed): Promise<void> {
  const watch = spawn(cfha(), ['feed', 'repair', feed.file, '--watch', '1', '--yes'], { timeout: 120_000 });
  const exit = once(watch, 'exit');
  const refusal = String(await Promise.race([once(watch.stderr, 'data'), exit]).finally(() => watch.kill()));
  await exit;
  expect(refusal.includes('would delete 11020 rows'), refusal);
  expect((await readValue(feed.global, 'select count(*) from t1')) === '11040', 'rows were deleted');
}

async function repairInheritedRows(world: World): Promise<void> {
  const feed = await startStreaming(world);
  const create = 'set role cloudforms; create table t1_old (primary key (id)) inherits (t1)';
  for (const server of [feed.global, ...feed.regions]) await sql(server, create);
  await sql(feed.first, "insert into t1_old values (10000000700000, 'child')");
  await mustFeed(feed, 'add-table t1_old', '--yes');
  await sql(
    feed.global,
    "update t1_old set name = 'planted'; update only t1 set name = null where id = 10000000000001",
  );
  await expectExit(runFeed(feed, 'repair', '--yes'), 0, ' 2 rows repaired');
  expect(
    (await readValue(feed.global, "select count(*) from t1 where name = 'child'")) === '1',
    'a row is there twice',
  );
}

async function protectGlobalRows(world: World): Promise<void> {
  const feed = await startStreaming(world);
  await sql(
    feed.first,
    "insert into t1 select 10000000100000 + g from generate_series(1, 11000) g; update t2 set name = repeat('x', 1000000)",
  );
  await sql(feed.first, 'truncate t1; delete from t3');
  await untilTrue(feed.global, 'select count(*) = 20 from t3', 'the deletion has arrived');
  await sql(feed.global, 'update t2 set name = null where id < 2e13');
  await sql(
    feed.global,
    `do $$ begin execute format('comment on subscription region_10_subscription is %L', (select replace(obj_description(oid, 'pg_subscription'), 'true', 'false')
 from pg_subscription where subname = 'region_10_subscription')); end $$`,
  );
  await untilStatus(feed, /incomplete/);
  await expectWatchRefusal(feed);
  await promoteAgain(feed.first);
  await expectWatchRefusal(feed);
  await expectExit(runFeed(feed, 'repair', '--plan'), 0, 't1: 11000 more rows');
  await expectExit(runFeed(feed, 'repair', '--yes'), 1, 'a higher --max-deletions');
  await expectExit(runFeed(feed, 'repair', '--yes', '--max-deletions', '11020'), 0, '11040 rows repaired');
}

/** An index takes such keys, because it compresses them. */
async function compareLongKeys(world: World): Promise<void> {
  const feed = await startStreaming(world);
  const create = 'set role cloudforms; create table paths (id bigint, path text, size int, primary key (id, path))';
  const planAsIfLarge = 'alter database postgres set enable_seqscan = off';
  for (const server of [feed.global, ...feed.regions]) await sql(server, `${planAsIfLarge}; ${create}`);
  await sql(
    feed.first,
    "insert into paths select 10000000000000 + g, repeat('x', 19000) from generate_series(1, 10000) g",
  );
  await mustFeed(feed, 'add-table paths', '--yes');
  await sql(feed.global, 'update paths set size = 1');
  const limited = { ...feed, memoryBytes: 1024 ** 3 };
  await expectExit(runFeed(limited, 'verify'), 3, ' 10000 rows differ');
}

/** Each of these repairs would find rows of the global database that its source lacks. */
async function refuseWrongSources(world: World): Promise<void> {
  const feed = await startStreaming(world);
  const spec = JSON.parse(readFileSync(feed.file, 'utf8')) as { regions: [object, object] };
  const [first, second] = spec.regions;
  const changeFile = (changes: object) => {
    writeFileSync(`${feed.file}.wrong`, JSON.stringify({ ...spec, ...changes }));
    return { file: `${feed.file}.wrong` };
  };
  const swapped = changeFile({ regions: [{ ...second, number: 10 }] });
  await expectExit(runFeed(swapped, 'repair', '--yes'), 1, 'only IDs of other regions, such as region 20');
  await sql(feed.second, 'insert into t1 values (10000000700000)');
  await expectExit(runFeed(swapped, 'repair', '--yes'), 1, 'Use the virtual IP in both');
  const global = { host: feed.first.folder, port, database: 'postgres', user: 'postgres' };
  const itself = changeFile({ global, regions: [first] });
  await expectExit(runFeed(itself, 'init', '--yes', '--replace-region', '10'), 2, 'are the same database');
  await sql(feed.first, 'alter table t2 enable row level security, force row level security');
  await expectExit(runFeed(feed, 'resync t2', '--yes'), 1, 'row-level security');
  expect((await readValue(feed.global, 'select count(*) from t2')) === '40', 'rows were deleted');
  await untilStatus(feed, /streaming|incomplete/);
}

async function preserveGlobalColumns(world: World): Promise<void> {
  const feed = await startStreaming(world);
  await sql(
    feed.global,
    "alter table t1 add note text not null default 'new', add n int generated always as identity; update t1 set name = null, note = 'own'",
  );
  await sql(feed.global, 'delete from t1 where id = 10000000000001');
  await sql(feed.global, 'insert into t1 (id) values (10000000700000)');
  await expectExit(runFeed(feed, 'resync t1', '--yes', '--max-deletions', '0'), 1, 'would delete 1 rows');
  await expectExit(runFeed(feed, 'resync t1', '--yes'), 0, '41 rows repaired');
  await untilStatus(feed, /streaming/);
  const notes = await readValue(feed.global, "select count(name) filter (where note = 'own') from t1");
  expect(notes === '39', `${String(notes)} of 39 rows have their own note`);
}

export const changeCases: readonly Case<World>[] = [
  pausedRegionCase,
  { level: 'full', name: 'a wrong address in the file, and row security, delete no row', play: refuseWrongSources },
  {
    level: 'full',
    name: 'repair preserves columns that only the global database has, and its refusal opens no gap',
    play: preserveGlobalColumns,
  },
  {
    level: 'full',
    name: 'rows with 190 MB of keys are compared in 1 GB of memory',
    play: compareLongKeys,
  },
  { level: 'full', name: 'repair copies a row of an inheriting table only into that table', play: repairInheritedRows },
  {
    level: 'full',
    name: 'neither a TRUNCATE nor repair --watch empties a global table; repair copies 20 MB of wide rows',
    play: protectGlobalRows,
  },
  {
    level: 'release',
    covers: ['feed apply-ddl', 'feed add-table', 'feed drop-table', 'feed resync'],
    name: 'apply-ddl changes columns under writes; a table is added, dropped and resynchronised',
    play: applyStatements,
  },
  {
    level: 'full',
    name: 'an old slot after a promotion and a killed repair are reported, and repair --watch ends both',
    play: killRepairs,
  },
];
