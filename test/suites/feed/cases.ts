// What cfha feed must do with real servers, of Debian's version and of a newer one.
import { readFileSync, writeFileSync } from 'node:fs';
import { mustFeed, runFeed } from '../../harness/feed/command.ts';
import { addressOf, passwords, type World } from '../../harness/feed/servers.ts';
import { readLog, sql, untilTrue, type Instance } from '../../harness/postgres/instance.ts';
import type { Case } from '../../harness/suite/case.ts';
import { createLogins, startFeed, tableCount, type Feed } from './servers.ts';

export const unless = (holds: boolean, problem: string): string[] => (holds ? [] : [problem]);

export async function readValue(server: Instance, query: string): Promise<unknown> {
  return Object.values((await sql<Record<string, unknown>>(server, query))[0] ?? {})[0];
}

/** Lists what a feed leaves behind if it is not removed completely. */
const remainsSql = `select coalesce(string_agg(name, ', '), '') from (
 select slot_name::text as name from pg_replication_slots union all select roname from pg_replication_origin
 union all select subname from pg_subscription union all select pubname from pg_publication
 union all select rolname from pg_roles where rolname = 'cfha_feed') r`;

const changes = `update t1 set name = 'changed' where id % 2 = 0; delete from t2 where id % 4 = 0;
 insert into t3 select max(id) + 1, 'new' from t3; insert into sessions select max(id) + 1, 'new' from sessions`;

/** Returns a checksum of the rows of one region. */
const checksumSql = (table: string, region: number): string =>
  `select md5(string_agg(t::text, ';' order by id)) from ${table} t where id / 1000000000000 = ${region}`;

async function compareRegions({ global, regions }: Feed): Promise<readonly string[]> {
  const problems: string[] = [];
  for (const [index, region] of regions.entries())
    for (const table of ['t1', 't2', 't3', 't12']) {
      const query = checksumSql(table, (index + 1) * 10);
      if ((await readValue(region, query)) !== (await readValue(global, query)))
        problems.push(`${table} of region ${(index + 1) * 10} differs`);
    }
  return problems;
}

async function mergeRegions(world: World, major: 15 | 17): Promise<readonly string[]> {
  const feed = await startFeed(world, major, { count: tableCount });
  const { global, regions } = feed;
  const refused = await runFeed(feed, 'init', '--yes');
  const untouched = await Promise.all([global, ...regions].map((server) => readValue(server, remainsSql)));
  await createLogins(feed);
  const created = await mustFeed(feed, 'init', '--yes');
  for (const region of regions) await sql(region, changes);
  for (const [index, region] of regions.entries()) {
    const lsn = String(await readValue(region, 'select pg_current_wal_lsn()'));
    await untilTrue(
      region,
      `select confirmed_flush_lsn >= '${lsn}' from pg_replication_slots where slot_type = 'logical'`,
      `region ${index} is confirmed`,
    );
  }
  const different = await compareRegions(feed);
  const excluded = await readValue(global, 'select (select count(*) from sessions) + (select count(*) from dialogs)');
  const again = await mustFeed(feed, 'init', '--yes');
  const status = await runFeed(feed, 'status', '--json');
  const { feeds } = JSON.parse(status.out) as { feeds: { state: string; tables: object }[] };
  const logs = [global, ...regions].map(readLog).join('\n');
  return [
    ...unless(
      refused.code === 2 && refused.out.includes('FEED_LOGIN'),
      `without the role: ${refused.code} ${refused.out}`,
    ),
    ...unless(untouched.join('') === '', `a refused init has created ${untouched.join()}`),
    ...unless(created.includes(`copied ${2 * tableCount} of ${2 * tableCount} tables`), created),
    ...different,
    ...unless(Number(excluded) === 0, `${String(excluded)} rows of excluded tables are in the global database`),
    ...unless(again.includes('Everything exists already'), `the second init: ${again}`),
    ...unless(status.code === 3, `status returns ${status.code}, and the regions have no standby`),
    ...unless(
      feeds.length === regions.length &&
        feeds.every(({ state, tables }) => state === 'streaming' && Object.keys(tables).length === tableCount),
      status.out,
    ),
    ...unless(!Object.values(passwords).some((secret) => logs.includes(secret)), 'a log has a password'),
  ];
}

async function findProblems(world: World): Promise<readonly string[]> {
  const feed = await startFeed(world, 15);
  const [first] = feed.regions as [Instance, Instance];
  await createLogins(feed);
  await sql(
    first,
    'set role cloudforms; create table keyless (v int); create table only_here (id bigint primary key); insert into t5 values (7)',
  );
  await sql(feed.global, 'alter table t6 drop column name; insert into t7 values (20000000000001)');
  const { code, out } = await runFeed(feed, 'init', '--plan');
  const expected = [
    'IDENTITY: region 10: ',
    'IDS: region 10: ',
    'SCHEMA: region 10: only_here',
    'SCHEMA: region 20: t6',
    'OCCUPIED: region 20: ',
  ];
  const remains = await readValue(first, remainsSql);
  return [
    ...unless(code === 2, `exit code ${code}`),
    ...expected.flatMap((text) => unless(out.includes(text), `not reported: ${text}\n${out}`)),
    ...unless(remains === 'cfha_feed', `--plan has created ${String(remains)}`),
  ];
}

/** Creates publication and subscription as ManageIQ does, with its names and the password in the connection string. */
async function takeOver(world: World): Promise<readonly string[]> {
  const feed = await startFeed(world, 15);
  const { global, regions } = feed;
  await createLogins(feed);
  for (const [index, region] of regions.entries()) {
    const number = (index + 1) * 10;
    const tables = Array.from({ length: 12 }, (_, n) => `t${n + 1}`).join(', ');
    await sql(
      region,
      `create publication miq for table ${tables}; grant select on all tables in schema public to cfha_feed`,
    );
    await sql(
      global,
      `create subscription region_${number}_subscription connection 'host=${addressOf(world, number)} dbname=postgres user=cfha_feed password=${passwords.cfha_feed}' publication miq`,
    );
  }
  await untilTrue(global, "select bool_and(srsubstate = 'r') from pg_subscription_rel", 'the first copy is complete');
  const identify = "select string_agg(oid::text, ',' order by oid) from pg_subscription";
  const before = await readValue(global, identify);
  await sql(global, "update t1 set name = 'mark of the global database' where id = 10000000000001");
  const out = await mustFeed(feed, 'init', '--yes');
  const mark = await readValue(global, 'select name from t1 where id = 10000000000001');
  await mustFeed(feed, 'pause', '--yes');
  const paused = await runFeed(feed, 'status');
  await mustFeed(feed, 'resume', '--yes');
  await untilTrue(global, 'select count(pid) = 2 from pg_stat_subscription where relid is null', 'both feeds run');
  return [
    ...unless(out.includes('record the timeline') && !out.includes('create the'), out),
    ...unless(before === (await readValue(global, identify)), 'the subscriptions are new'),
    ...unless(mark === 'mark of the global database', 'the table was copied again'),
    ...unless(
      paused.code === 4 && paused.out.includes('paused'),
      `status of a paused feed: ${paused.code} ${paused.out}`,
    ),
  ];
}

/** The global server cannot log in at a region any more: by a wrong password, before a feed exists and afterwards. */
async function rejectLogin(world: World): Promise<readonly string[]> {
  const feed = await startFeed(world, 15);
  const [first] = feed.regions as [Instance, Instance];
  const setPassword = (password: string) =>
    sql(first, `do $$ begin alter role cfha_feed password '${password}'; end $$`);
  await createLogins(feed);
  await setPassword('another');
  const refused = await runFeed(feed, 'init', '--yes');
  await setPassword(passwords.cfha_feed);
  await mustFeed(feed, 'init', '--yes');
  await setPassword('another');
  await sql(first, 'select pg_terminate_backend(active_pid) from pg_replication_slots');
  await untilTrue(first, 'select not active from pg_replication_slots', 'the global server is gone');
  const status = await runFeed(feed, 'status', '--region', '10');
  const reason = 'password authentication failed for user "cfha_feed"';
  return [
    ...unless(refused.code === 2 && refused.out.includes(reason), `init: ${refused.code} ${refused.out}`),
    ...unless(status.code === 4 && status.out.includes(reason), `status: ${status.code} ${status.out}`),
    ...unless(!readLog(feed.global).includes(passwords.cfha_feed), 'the log of the global server has the password'),
  ];
}

/** Counts what a role with pg_read_all_stats could read. */
async function countRecordedSecrets(server: Instance): Promise<unknown> {
  await sql(server, 'create extension pg_stat_statements');
  const condition = `query like '%SCRAM-SHA-256$%' or query like '%${passwords.cfha_feed}%'`;
  return readValue(server, `select count(*) from pg_stat_statements where ${condition}`);
}

async function removeAndReplace(world: World): Promise<readonly string[]> {
  const feed = await startFeed(world, 15, { user: 'postgres' });
  const all = [feed.global, ...feed.regions];
  await mustFeed(feed, 'init', '--yes');
  const comparison = await compareRegions(feed);
  await mustFeed(feed, 'remove', '--yes');
  const remains = await Promise.all(all.map((server) => readValue(server, remainsSql)));
  await sql(feed.global, 'delete from t1; update t4 set name = null');
  const refused = await runFeed(feed, 'init', '--yes');
  await mustFeed(feed, 'init', '--yes', '--replace-region', '10', '20');
  const logs = all.map(readLog).join('\n');
  const recorded = await Promise.all(all.map(countRecordedSecrets));
  return [
    ...comparison,
    ...unless(remains.join('') === '', `remove has left ${remains.join()}`),
    ...unless(
      refused.code === 2 && refused.out.includes('OCCUPIED'),
      `rows are in the way: ${refused.code} ${refused.out}`,
    ),
    ...(await compareRegions(feed)),
    ...unless(!logs.includes('SCRAM-SHA-256$') && !logs.includes(passwords.cfha_feed), 'a log has a password'),
    ...unless(recorded.join('') === '000', `statements with a password in pg_stat_statements: ${recorded.join()}`),
  ];
}

/** The owner of a table has a trigger, which would have the rights of its caller, a superuser. */
async function callNoTrigger(world: World): Promise<readonly string[]> {
  const feed = await startFeed(world, 15, { user: 'postgres' });
  const [first] = feed.regions as [Instance, Instance];
  await sql(
    first,
    `set role cloudforms;
 create function gain() returns trigger language plpgsql as $$ begin raise exception 'called as %', current_user; end $$;
 create trigger gain before update on t1 for each statement execute function gain()`,
  );
  const spec = JSON.parse(readFileSync(feed.file, 'utf8')) as object;
  const plan = async (filter: string): Promise<string> => {
    writeFileSync(feed.file, JSON.stringify({ ...spec, row_filters: { t1: filter } }));
    return (await runFeed(feed, 'init', '--plan')).out;
  };
  const [possible, rejected] = [await plan('id > 0'), await plan("name = 'vm 1'")];
  return [
    ...unless(
      !possible.includes('called as') && possible.includes('create the publication'),
      `a filter by id: ${possible}`,
    ),
    ...unless(
      rejected.includes('replica identity') || rejected.includes('cannot update table'),
      `a filter by name: ${rejected}`,
    ),
  ];
}

/** Plants six differences while both regions write, and compares. Rows that are on their way must not be among them. */
async function findDifferences(world: World): Promise<readonly string[]> {
  const feed = await startFeed(world, 15);
  const { global, regions } = feed;
  await createLogins(feed);
  await mustFeed(feed, 'init', '--yes');
  let isWriting = true;
  const write = async (region: Instance): Promise<void> => {
    for (let n = 0; isWriting; n++)
      await sql(
        region,
        `update t${(n % 12) + 1} set name = 'write ${n}' where id % 5 = ${n % 4}; insert into t3 select max(id) + 1, 'new' from t3`,
      );
  };
  const writers = regions.map(write);
  // The writers never change a row whose ID leaves 4 when it is divided by 5.
  await sql(
    global,
    `update t1 set name = 'planted' where id = 10000000000004; update t2 set ems_id = null where id = 20000000000009;
 delete from t3 where id = 10000000000014; delete from t4 where id = 20000000000019;
 insert into t5 values (10000000700000); insert into t6 values (20000000700000)`,
  );
  const planted = [
    't1 10000000000004',
    't2 20000000000009',
    't3 10000000000014',
    't4 20000000000019',
    't5 10000000700000',
    't6 20000000700000',
  ];
  const verify = async (): Promise<{ code: number; out: string; isExact: boolean }> => {
    const { code, out } = await runFeed(feed, 'verify', '--json');
    const events = out
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as { event: string; table?: string; id?: string });
    const found = events.filter(({ event }) => event === 'difference').map(({ table, id }) => `${table} ${id}`);
    return { code, out, isExact: found.toSorted().join() === planted.join() };
  };
  // Rows that change in every reading leave the result open (exit code 1). Without writers it is certain.
  const during = await verify().finally(() => (isWriting = false));
  await Promise.all(writers);
  const after = await verify();
  return [
    ...unless(during.isExact && [1, 3].includes(during.code), `verify during writes: ${during.code}\n${during.out}`),
    ...unless(after.isExact && after.code === 3, `verify after writes: ${after.code}\n${after.out}`),
  ];
}

/**
 * Loses the slot of a region, as a failover before PostgreSQL 17 does, while the global database is ahead of the region
 * by a row.
 */
async function repairLoss(world: World): Promise<readonly string[]> {
  const feed = await startFeed(world, 15);
  const { global, regions } = feed;
  const [first] = regions as [Instance, Instance];
  await createLogins(feed);
  await mustFeed(feed, 'init', '--yes');
  await mustFeed(feed, 'pause', '--region', '10', '--yes');
  await untilTrue(first, 'select not active from pg_replication_slots', 'the slot is free');
  await sql(first, "select pg_drop_replication_slot('region_10_subscription')");
  await sql(first, changes);
  await sql(global, "insert into t3 values (10000000700000, 'ahead')");
  const status = await runFeed(feed, 'status', '--region', '10');
  const refused = await runFeed(feed, 'init', '--yes');
  await mustFeed(feed, 'repair', '--yes');
  const compared = await mustFeed(feed, 'verify');
  await sql(first, "insert into t3 values (10000000700000, 'new')");
  await untilTrue(
    global,
    "select count(*) = 1 from t3 where name = 'new' and id = 10000000700000",
    'the feed continues',
  );
  return [
    ...unless(status.code === 4 && status.out.includes('lost'), `status: ${status.code} ${status.out}`),
    ...unless(refused.code === 2 && refused.out.includes('SLOT_LOST'), `init: ${refused.code} ${refused.out}`),
    ...unless(compared.includes(' 0 rows differ'), compared),
  ];
}

/** A row of the global database is in the way of one from a region, and stops the feed. */
async function skipTransaction(world: World): Promise<readonly string[]> {
  const feed = await startFeed(world, 15);
  const [first] = feed.regions as [Instance, Instance];
  await createLogins(feed);
  await mustFeed(feed, 'init', '--yes');
  const healthy = await mustFeed(feed, 'skip', '--yes');
  await sql(feed.global, "insert into t3 values (10000000700000, 'in the way')");
  await sql(
    first,
    "insert into t3 values (10000000700000, 'right'); update t4 set name = 'changed' where id = 10000000000001",
  );
  await sql(first, "insert into t3 values (10000000700001, 'next')");
  const skipped = await mustFeed(feed, 'skip', '--yes');
  await untilTrue(feed.global, "select count(*) = 1 from t3 where name = 'next'", 'the feed continues');
  await mustFeed(feed, 'repair', '--table', 't3', '--yes');
  const other = await runFeed(feed, 'verify', '--json');
  await mustFeed(feed, 'repair', '--yes');
  await sql(feed.global, "insert into t3 values (99000000000001, 'of region 99')");
  await sql(first, "insert into t3 values (99000000000001, 'stray')");
  await mustFeed(feed, 'skip', '--yes');
  const stray = await runFeed(feed, 'repair', '--table', 't3', '--yes');
  return [
    ...unless(stray.code === 1, `a repair with the ID of another region: ${stray.code} ${stray.out}`),
    ...unless(
      (await readValue(feed.global, 'select name from t3 where id = 99000000000001')) === 'of region 99',
      'a row of another region was replaced',
    ),
    ...unless(healthy.includes('Nothing to do'), `without an error: ${healthy}`),
    ...unless(skipped.includes('with 2 changes:\n  insert t3 10000000700000\n  update t4 10000000000001\n'), skipped),
    ...unless(
      (await readValue(feed.global, 'select name from t3 where id = 10000000700000')) === 'right',
      'the row was not copied again',
    ),
    ...unless(
      other.code === 3 && other.out.includes('"differences":1'),
      `after the repair of one table: ${other.code} ${other.out}`,
    ),
  ];
}

async function changeTables(world: World): Promise<readonly string[]> {
  const feed = await startFeed(world, 15);
  const [first] = feed.regions as [Instance, Instance];
  await createLogins(feed);
  await mustFeed(feed, 'init', '--yes');
  for (const server of [feed.global, ...feed.regions])
    await sql(server, 'set role cloudforms; create table added (id bigint primary key, name text)');
  await sql(first, "insert into added values (10000000000001, 'old')");
  const spec = JSON.parse(readFileSync(feed.file, 'utf8')) as object;
  writeFileSync(feed.file, JSON.stringify({ ...spec, exclude_tables: ['t12'] }));
  const plan = await mustFeed(feed, 'init', '--plan');
  await mustFeed(feed, 'init', '--update-tables', '--yes');
  const again = await mustFeed(feed, 'init', '--update-tables', '--plan');
  const tables = await readValue(
    feed.global,
    "select string_agg(distinct srrelid::regclass::text, ',') from pg_subscription_rel where srrelid::regclass::text in ('added', 't12')",
  );
  return [
    ...unless(plan.includes('warning TABLES'), `--plan is silent: ${plan}`),
    ...unless(tables === 'added', `subscribed: ${String(tables)}`),
    ...unless(
      (await readValue(feed.global, 'select count(*) from added')) === '1',
      'the row of the added table was not copied',
    ),
    ...unless(again.includes('Everything exists already'), again),
  ];
}

export const cases: readonly Case<World>[] = [
  {
    level: 'full',
    name: 'PostgreSQL 15: two regions are merged, excluded tables stay empty, and a second init changes nothing',
    play: (world) => mergeRegions(world, 15),
  },
  {
    level: 'full',
    name: 'PostgreSQL 17: two regions are merged, excluded tables stay empty, and a second init changes nothing',
    play: (world) => mergeRegions(world, 17),
  },
  {
    level: 'full',
    name: 'init --plan reports all problems at once and changes nothing',
    play: findProblems,
  },
  {
    level: 'release',
    covers: ['feed pause', 'feed resume'],
    name: 'a set-up of ManageIQ is taken over without a new copy, paused and resumed',
    play: takeOver,
  },
  {
    level: 'release',
    covers: ['feed init', 'feed remove'],
    name: 'remove leaves no slot, origin or role, and a region can be copied again',
    play: removeAndReplace,
  },
  {
    level: 'full',
    name: 'verify finds six planted differences, and none of the rows that are on their way',
    play: findDifferences,
  },
  {
    level: 'full',
    name: 'a superuser who checks row filters calls no trigger of a table’s owner',
    play: callNoTrigger,
  },
  { level: 'full', name: 'init --update-tables adds and removes tables of a running feed', play: changeTables },
  {
    level: 'release',
    covers: ['feed skip', 'feed repair'],
    name: 'skip shows the transaction that stops a feed, and repair copies its rows',
    play: skipTransaction,
  },
  {
    level: 'full',
    name: 'repair continues a feed that has lost its slot, without a copy of all rows',
    play: repairLoss,
  },
  {
    level: 'full',
    name: 'a rejected login is reported with its reason, and no log has the password',
    play: rejectLogin,
  },
];
