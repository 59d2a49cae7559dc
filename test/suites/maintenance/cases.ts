// The plan, the governor, and rebuilds that are interrupted.
import { formatNoteQuery } from '../../../lib/postgres/attempts/note.ts';
import {
  expectJob,
  failOver,
  readValue,
  startJob,
  startPrimary,
  startStandby,
  untilReplayed,
  untilTrue,
  type RunningJob,
  type World,
} from '../../harness/backup/servers.ts';
import { bloatSql, invalidSql } from '../../harness/postgres/bloat.ts';
import { promote, sql, stop, type Instance } from '../../harness/postgres/instance.ts';
import { say, type Case } from '../../harness/suite/case.ts';
import { expect } from '../../harness/waiting.ts';

async function startBloated(world: World): Promise<readonly [Instance, Instance]> {
  const primary = await startPrimary(world, 'archive_mode = off\nautovacuum = off');
  await sql(primary, bloatSql);
  await untilTrue(primary, "pg_stat_get_dead_tuples('queue'::regclass) > 0");
  await sql(primary, 'analyze');
  world.settings = { standbys: 1, maintenance: { tables: ['que*'], max_lag_mb: 8, max_commit_ms: 5000 } };
  return [primary, await startStandby(world, primary)];
}

async function removeBloat(world: World): Promise<void> {
  const [primary, standby] = await startBloated(world);
  await expectJob(world, standby, { run: 'maintain-tables', code: 1, says: /this node is not the primary/ });
  say(
    await expectJob(world, primary, {
      run: 'maintain-tables --plan',
      code: 3,
      says: /reindex .*queue; x[^]*90 % of its rows are dead[^]*AUTOVACUUM_LATE/,
    }),
  );
  await stop(standby, 'fast');
  await untilTrue(primary, 'select count(*) = 0 from pg_stat_replication');
  await expectJob(world, primary, { run: 'maintain-tables', code: 3, says: /a failover would not work/ });
  await startStandby(world, primary);
  say(await expectJob(world, primary, { run: 'maintain-tables', says: /kB freed/ }));
  await expectJob(world, primary, {
    run: 'maintain-tables --plan',
    code: 3,
    says: /^No table and no index is bloated/,
  });
}

async function startRebuild(world: World, primary: Instance): Promise<RunningJob> {
  const job = startJob(world, primary, ['maintain-tables']);
  await untilTrue(primary, "select true from pg_stat_activity where wait_event = 'PgSleep'");
  return job;
}

/** The drop of an invalid index waits for a long reader, and a migration waits for that drop. */
async function interruptDrop(world: World, primary: Instance): Promise<void> {
  const reader = sql(primary, 'select pg_sleep(600) from queue limit 1').catch(() => undefined);
  await untilTrue(primary, "select true from pg_stat_activity where wait_event = 'PgSleep'");
  const job = startJob(world, primary, ['maintain-tables']);
  await untilTrue(primary, "select true from pg_stat_activity where wait_event = 'virtualxid'");
  await sql(primary, 'create index on queue (id)');
  await job.ended;
  expect(job.output().includes('another session waits'), job.output());
  await sql(primary, "select pg_cancel_backend(pid) from pg_stat_activity where wait_event = 'PgSleep'");
  await reader;
}

async function skipCrashingTask(world: World): Promise<void> {
  const [primary, standby] = await startBloated(world);
  await sql(primary, 'vacuum queue');
  await untilTrue(primary, "pg_stat_get_dead_tuples('queue'::regclass) = 0");
  await sql(primary, "select setval('brake', 2)");
  const first = startJob(world, primary, ['maintain-tables', '--watch']);
  await untilTrue(primary, "select true from pg_stat_activity where wait_event = 'PgSleep'");
  await stop(primary, 'immediate');
  first.child.kill('SIGKILL');
  expect(await promote(standby), 'no promotion');
  await startStandby(world, standby);
  const second = startJob(world, standby, ['maintain-tables', '--watch']);
  const note = formatNoteQuery('maintenance');
  await untilTrue(standby, `select ${note} ~ '"skipped":\\[\\{' and ${note} !~ 'started'`);
  await untilTrue(standby, "select count(*) = 0 from pg_proc where proname = 'cfha_maintenance'");
  second.child.kill('SIGTERM');
  await second.ended;
  expect(!/^reindex .*queue; x/m.test(second.output()), second.output());
  await sql(standby, "select setval('brake', 1)");
  await expectJob(world, standby, { run: 'maintain-tables', says: /reindex .*queue; x.*done/ });
  expect((await readValue(standby, `select (${note} is null)::text`)) === 'true', 'the note remains');
}

async function interruptRebuilds(world: World): Promise<void> {
  const [primary, standby] = await startBloated(world);
  await sql(primary, 'vacuum queue');
  await sql(primary, 'create unique index concurrently foreign_ccnew on queue ((1))').catch(() => undefined);
  await sql(primary, "select setval('brake', 2)");
  const interruptions: readonly (readonly [RegExp, (job: RunningJob) => Promise<unknown>])[] = [
    [/interrupted/, ({ child }) => Promise.resolve(child.kill('SIGINT'))],
    [/another session waits/, () => sql(primary, 'alter table queue add column added int')],
    [
      /a standby has .* to replay/,
      () =>
        sql(standby, 'select pg_wal_replay_pause()').then(() =>
          sql(primary, 'insert into rows select generate_series(1, 90000)'),
        ),
    ],
  ];
  for (const [says, interrupt] of interruptions) {
    const job = await startRebuild(world, primary);
    await interrupt(job);
    await job.ended;
    expect(says.test(job.output()) && (await readValue(primary, invalidSql)) === 'foreign_ccnew', job.output());
  }
  await sql(standby, 'select pg_wal_replay_resume()');
  await untilReplayed(primary, standby);
  await untilTrue(primary, 'select pg_current_wal_lsn() - replay_lsn < 1e6 from pg_stat_replication');
  (await startRebuild(world, primary)).child.kill('SIGKILL');
  await failOver(primary, standby);
  expect((await readValue(standby, invalidSql)).includes('x_ccnew'), 'the rebuild has left no invalid index');
  await interruptDrop(world, standby);
  await expectJob(world, standby, { run: 'maintain-tables', code: 3, says: /dropped/ });
  expect(
    (await readValue(standby, invalidSql)) === 'foreign_ccnew',
    'the invalid index remains, or that of an administrator is gone',
  );
}

async function nameSearchPathRemedy(world: World): Promise<void> {
  const primary = await startPrimary(world, 'archive_mode = off\nautovacuum = off');
  await sql(
    primary,
    `create function callee(int) returns int immutable language sql as 'select $1';
 create function caller(int) returns int immutable language plpgsql as 'begin return callee($1); end' set search_path = public;
 create index on rows (caller(n)); insert into rows select generate_series(1, 30000); delete from rows where n % 10 > 0`,
  );
  await untilTrue(primary, "pg_stat_get_dead_tuples('rows'::regclass) > 0");
  await sql(primary, 'analyze rows; alter function caller reset search_path');
  world.settings = { maintenance: { tables: ['rows'], max_commit_ms: 5000 } };
  const says = /ALTER FUNCTION public\.caller\(integer\) SET search_path/;
  await expectJob(world, primary, { run: 'maintain-tables', code: 3, says });
  await sql(primary, 'alter function caller set search_path = public, pg_temp');
  await expectJob(world, primary, { run: 'maintain-tables', says: /kB freed/ });
}

export const cases: readonly Case<World>[] = [
  {
    level: 'release',
    covers: ['maintain-tables'],
    name: 'bloat is planned, and removed only while a standby streams',
    play: removeBloat,
  },
  {
    level: 'full',
    name: 'an index function that needs a search_path is named with the remedy',
    play: nameSearchPathRemedy,
  },
  {
    level: 'full',
    name: 'Ctrl-C, a waiting migration, lag, and a kill with a failover each leave no invalid index of cfha',
    play: interruptRebuilds,
  },
  { level: 'release', name: 'no service repeats a task during which the server has ended', play: skipCrashingTask },
];
