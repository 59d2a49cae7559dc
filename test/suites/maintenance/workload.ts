// Half an hour of a queue and of metrics. The table `unlisted` gets the same writes as the queue, and only autovacuum.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { readValue, startJob, startPrimary, startStandby, type World } from '../../harness/backup/servers.ts';
import { must, sql } from '../../harness/postgres/instance.ts';
import { say, type Case } from '../../harness/suite/case.ts';
import { expect } from '../../harness/waiting.ts';

const [seconds, maxLagMb] = [1800, 32];
const queues = ['miq_queue', 'unlisted'];

const schema = `create table metrics_00 (at timestamptz default now(), resource int); create index on metrics_00 (resource, at);
${queues.map((name) => `create table ${name} (id bigserial primary key, state text); insert into ${name} (state) select 'ready' from generate_series(1, 20000);`).join('\n')}`;

/** One message of a hundred waits for a later time, and keeps its page of the index in use. */
const script = `${queues
  .map(
    (name) => `with new as (insert into ${name} (state) select 'ready' from generate_series(1, 10) returning id)
 delete from ${name} where id = any (array(select id - 20000 from new where id % 100 > 0));`,
  )
  .join('\n')}
\\set resource random(1, 500)
insert into metrics_00 (resource) select :resource from generate_series(1, 5);
delete from metrics_00 where resource = :resource and at < now() - interval '5 min';
`;

async function runWorkload(world: World): Promise<void> {
  const primary = await startPrimary(
    world,
    "archive_mode = off\nlog_lock_waits = on\ndeadlock_timeout = 100ms\nlog_line_prefix = '%a '",
    16,
  );
  await sql(primary, `${schema} analyze`);
  await startStandby(world, primary);
  world.settings = {
    standbys: 1,
    maintenance: { tables: ['miq_queue', 'metrics_*'], interval: 15, max_lag_mb: maxLagMb, max_commit_ms: 5000 },
  };
  const service = startJob(world, primary, ['maintain-tables', '--watch']);
  writeFileSync(join(world.root, 'queue.sql'), script);
  const writing = must(world.rig, [
    'pgbench',
    '-n',
    '-c2',
    '-R10',
    `-T${seconds}`,
    '-f',
    join(world.root, 'queue.sql'),
    '-h',
    primary.folder,
  ]);
  const readPerRow = async (name: string) =>
    Number(await readValue(primary, `select pg_relation_size('${name}_pkey')::float8 / count(*) from ${name}`));
  const fresh = await readPerRow('miq_queue');
  const worst = { ratio: 0, lagMb: 0 };
  while ((await Promise.race([writing, sleep(3000, undefined)])) === undefined) {
    worst.ratio = Math.max(worst.ratio, (await readPerRow('miq_queue')) / fresh);
    worst.lagMb = Math.max(
      worst.lagMb,
      Number(await readValue(primary, 'select (pg_current_wal_lsn() - replay_lsn) / 2 ^ 20 from pg_stat_replication')),
    );
  }
  const without = (await readPerRow('unlisted')) / fresh;
  const waits =
    readFileSync(join(primary.folder, 'log'), 'utf8').match(/^pgbench .*still waiting for .* on relation/gm) ?? [];
  say(
    `     index of the queue: at most ${worst.ratio.toFixed(2)} x fresh, without maintenance ${without.toFixed(1)} x; lag at most ${worst.lagMb.toFixed(1)} MB; ${waits.length} waits for a table above 100 ms; ${service.output().split(': done').length - 1} tasks`,
  );
  expect(
    worst.ratio <= 1.5 && without > 3 && worst.lagMb <= maxLagMb && waits.length === 0,
    service.output().slice(-3000),
  );
}

export const workloadCase: Case<World> = {
  level: 'bench',
  name: 'workload: the index of a queue stays small for 30 minutes, and no client waits for a lock',
  play: runWorkload,
};
