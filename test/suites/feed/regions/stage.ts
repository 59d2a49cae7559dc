// Two regions and a global database on a testbed, each a fenced cluster, with writers and the services of a feed.
import type { ChildProcess } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseSamples, type BacklogSample } from '../../../../feed/picture/samples.ts';
import { allStream } from '../../../harness/endings/ending.ts';
import { primaryOf } from '../../../harness/region/seen.ts';
import { sqlOn, stageOfRegion, type OwnRegion } from '../../../harness/region/several.ts';
import type { Stage } from '../../../harness/region/stage.ts';
import { expect, waitUntil } from '../../../harness/waiting.ts';
import { tableCount } from '../servers.ts';

export type NumberedRegion = OwnRegion & Readonly<{ number: number }>;

export type FeedStage = Readonly<{
  global: NumberedRegion;
  first: NumberedRegion;
  second: NumberedRegion;
  /** True from PostgreSQL 17 on. */
  carriesSlots: boolean;
  /** Returns the path of a file on the administrator's host. */
  path: (name: string) => string;
  running: ChildProcess[];
}>;

export function extendRegionFile(text: string, password: string, carriesSlots: boolean): string {
  const keys = `  settings: { wal_level: logical, max_logical_replication_workers: 10, max_sync_workers_per_subscription: 4, max_worker_processes: 16, max_replication_slots: 20 }
  roles:
    - { name: cfha_feed, replication: true, password: { file: ${password} } }
    - { name: feed_admin, password: { file: ${password} } }
  access:
    - { database: vmdb_production, role: cfha_feed, address: 10.77.0.0/24 }
    - { database: vmdb_production, role: feed_admin, address: 10.77.0.0/24 }
`;
  // Six nodes share the processors of this machine.
  return text
    .replace('failover: normal', 'token: 6000, failure_timeout: 20')
    .replace('  clients:', `${keys}  version: ${carriesSlots ? 17 : 15}\n  clients:`)
    .replace('user: replicator', `user: replicator${carriesSlots ? ', logical_slots: synchronised' : ''}`);
}

/** Writes the files of the regions and of the feed. */
export function describeFeed(stage: Stage): FeedStage {
  const carriesSlots = stage.testbed.definition()?.suite === 'trixie';
  const { file, secret } = stage.region.passwords.cloudforms;
  const change = (text: string): string => extendRegionFile(text, file, carriesSlots);
  const [global, first, second] = [0, 10, 20].map((number, n) => {
    const kind = number === 0 ? ({ name: 'global', mode: 'sync' } as const) : { name: `r${number}` };
    return { ...stageOfRegion(stage, n, { ...kind, change, parameters: { rejoin: 'rewind,clone' } }), number };
  }) as [NumberedRegion, NumberedRegion, NumberedRegion];
  const path = (name: string): string => join(stage.region.folder, name);
  writeFileSync(path('feed.pgpass'), `*:*:*:*:${secret}\n`, { mode: 0o600 });
  const regions = [first, second].map(({ number, vip }) => ({
    number,
    host: vip,
    user: 'cloudforms',
    sslmode: 'prefer',
  }));
  const excluded = { exclude_presets: ['manageiq', 'cloudforms'] };
  writeFileSync(
    path('feed.yaml'),
    JSON.stringify({
      passfile: 'feed.pgpass',
      global: { host: global.vip, user: 'feed_admin', sslmode: 'prefer' },
      regions,
      ...excluded,
    }),
  );
  return { global, first, second, carriesSlots, path, running: [] };
}

/** Waits until both nodes of a region stream and no failure is recorded. Returns the primary. */
export function untilPair(region: Stage): Promise<string> {
  const find = async () => {
    const seen = await region.look();
    return seen !== undefined && allStream(region, seen) && !seen.text.includes('fail-count') && primaryOf(seen);
  };
  return waitUntil(`${region.nodes.join(' and ')} stream`, find, 600);
}

/** 2500 rows of 1 kB in each table are 500 MB in a region. `beats` has the time of the last write. */
export async function createTables(region: NumberedRegion): Promise<void> {
  const base = `${region.number}000000000000`;
  const tables = `grant pg_monitor to cloudforms; set role cloudforms;
 select format('create table t%s (id bigint primary key, name text, ems_id bigint, updated_on timestamp, data text)', n) from generate_series(1, ${tableCount}) n \\gexec
 create table beats (id bigint primary key, at timestamptz); create table sessions (id bigint primary key); create table dialogs (id bigint primary key);`;
  const rows = `select format('insert into t%s select ${base} + g, ''vm '' || g, g %% 7, now(), repeat(md5(g::text), 29) from generate_series(1, 2500) g', n) from generate_series(1, ${tableCount}) n \\gexec
 create sequence ids start ${Number(base) + 100_000}; insert into beats values (${base}, now()); insert into sessions values (${base}); insert into dialogs values (${base});`;
  await sqlOn(
    region,
    await untilPair(region),
    region.number === 0 ? `alter role feed_admin superuser; ${tables}` : `${tables}\n${rows}`,
  );
}

/** Returns a command of PostgreSQL's that logs in at a virtual IP as the application. */
export const asApplication = (
  { path }: Pick<FeedStage, 'path'>,
  { vip }: OwnRegion,
  argv: readonly string[],
): readonly string[] => [
  ...argv,
  `host=${vip} user=cloudforms dbname=vmdb_production passfile=${path('feed.pgpass')} connect_timeout=2 tcp_user_timeout=3000 keepalives_idle=1 keepalives_interval=1`,
];

/**
 * Starts 50 writes a second in both regions, ten in a transaction, the page of the backlog, and before PostgreSQL 17
 * the automatic repair.
 */
export function startServices(feed: FeedStage): void {
  const { global, path, running } = feed;
  writeFileSync(
    path('write.sql'),
    `\\set t random(1, ${tableCount})\ninsert into t:t (id, name) select nextval('ids'), 'new' from generate_series(1, 9) \\; update beats set at = clock_timestamp();\n`,
  );
  const start = (argv: readonly string[], output: 'ignore' | 'inherit') =>
    running.push(global.testbed.start('admin', argv, { stdio: ['ignore', output, output], detached: true }));
  const forEver = ['sh', '-c', 'while [ -e "$0" ]; do "$@"; sleep 0.5; done', path('write.sql')];
  for (const region of [feed.first, feed.second])
    start(
      [
        ...forEver,
        ...asApplication(feed, region, ['pgbench', '-n', '-R5', '-L1000', '-T9000', '-f', path('write.sql')]),
      ],
      'ignore',
    );
  start([global.cfha, 'feed', 'status', path('feed.yaml'), '--watch', '4', '--html', path('backlog.html')], 'ignore');
  if (!feed.carriesSlots)
    start([global.cfha, 'feed', 'repair', path('feed.yaml'), '--watch', '2', '--yes', '--json'], 'ignore');
}

/** Runs `cfha feed COMMAND FILE`, and returns its output. Fails with an exit code that is not among `codes`. */
export async function callFeed(
  { global, path }: FeedStage,
  command: string,
  codes: readonly number[] = [0],
): Promise<string> {
  const [words = '', options] = command.split(/ (--.*)/);
  const argv = [global.cfha, 'feed', ...words.split(' '), path('feed.yaml'), ...(options?.split(' ') ?? [])];
  const { code, stdout, stderr } = await global.on('admin', argv);
  expect(
    codes.some((one) => one === code),
    `cfha feed ${command}: exit code ${code}\n${stdout}${stderr}`,
  );
  return stdout + stderr;
}

/** Waits until the status of region 10 has this text, and returns the status. */
export function untilStatus(feed: FeedStage, text: RegExp): Promise<string> {
  const find = async () => {
    const status = await callFeed(feed, 'status --region 10', [0, 1, 3, 4]);
    if (!text.test(status)) await new Promise((resolve) => setTimeout(resolve, 2000));
    return text.test(status) && status;
  };
  return waitUntil(`the status has ${text.source}`, find, 600);
}

/**
 * Waits until a database has a write of region 10 from after `sinceMs` that is at most `age` seconds old. Returns the
 * time of day in ms.
 */
export async function untilBeat(
  feed: FeedStage,
  at: OwnRegion,
  { sinceMs, age }: { sinceMs: number; age: number },
): Promise<number> {
  const wait = `do $$ begin while not (select at > to_timestamp(${sinceMs / 1000}) and clock_timestamp() - at < '${age} s' from beats where id = 10000000000000)
 loop perform pg_sleep(0.05); commit; end loop; end $$`;
  const argv = asApplication(feed, at, ['psql', '-XAtqw', '-c', "set statement_timeout = '10s'", '-c', wait]);
  await waitUntil(`${at.name} has a new write`, async () => (await at.on('admin', argv)).code === 0, 600);
  return Date.now();
}

export function readSamples({ path }: FeedStage): readonly BacklogSample[] {
  return parseSamples(readFileSync(path('backlog.html'), 'utf8')) ?? [];
}
