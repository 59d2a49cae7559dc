// Each stopped or failing state of a feed: provoked, reported with its cause, and ended by the printed remedy.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ourAgent } from '../../../harness/agent/programs.ts';
import { expectExit, mustFeed, runFeed } from '../../../harness/feed/command.ts';
import type { World } from '../../../harness/feed/servers.ts';
import { readValue, sql, start, stop, untilTrue } from '../../../harness/postgres/instance.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { expect } from '../../../harness/waiting.ts';
import { deploy, type Deployment } from '../application/deployment.ts';
import { expectFailure, expectWhole, obey, untilState } from './obedient.ts';

const subscription = 'region_10_subscription';

async function restartGlobal({ global }: Deployment, settings: string): Promise<void> {
  await stop(global, 'fast');
  await start(global, settings);
}

async function deployOneTable(world: World, settings = 'logging_collector = on'): Promise<Deployment> {
  const tables = 'create table vms (id bigserial primary key, name text)';
  const feed = await deploy(world, { tables, rows: "insert into vms (name) values ('a'), ('b')" });
  await restartGlobal(feed, settings);
  return feed;
}

async function collide({ global, region }: Deployment): Promise<void> {
  const id = await readValue(region, "nextval('vms_id_seq')");
  await sql(global, `insert into vms values (${id}, 'global')`);
  await sql(region, `insert into vms values (${id}, 'regional')`);
}

type Outage = Readonly<{ provoke: (feed: Deployment) => Promise<unknown>; states: readonly RegExp[] }>;

const outages: readonly Outage[] = [
  { provoke: () => Promise.resolve(), states: [/^absent/] },
  { provoke: (feed) => mustFeed(feed, 'pause', '--yes'), states: [/^paused/] },
  { provoke: collide, states: [/^conflict: duplicate key/, /^incomplete/] },
  {
    provoke: async (feed) => {
      await sql(feed.global, `alter subscription ${subscription} set (disable_on_error = true)`);
      await collide(feed);
    },
    states: [/^paused: .* after an error: duplicate key/, /^incomplete/],
  },
  {
    provoke: async ({ global, region }) => {
      await sql(global, `alter subscription ${subscription} disable`);
      await untilTrue(region, 'select not active from pg_replication_slots');
      await sql(region, `select pg_drop_replication_slot('${subscription}'); update vms set name = 'missed'`);
    },
    states: [/^lost: .* no slot/],
  },
  {
    provoke: ({ region }) => sql(region, "drop publication miq; update vms set name = 'unpublished'"),
    states: [/^schema: the publication miq does not exist/, /^lost/],
  },
  {
    provoke: (feed) => restartGlobal(feed, 'logging_collector = off').then(() => collide(feed)),
    states: [/^stopped: .* its login works/, /^incomplete/],
  },
];

async function obeyAll(world: World): Promise<void> {
  const feed = await deployOneTable(world);
  for (const { provoke, states } of outages) {
    await provoke(feed);
    await obey(feed, ...states);
    await expectWhole(feed);
  }
}

async function failCopy(world: World): Promise<void> {
  const feed = await deployOneTable(world);
  await sql(feed.global, "alter table vms add constraint picky check (name <> 'b')");
  await expectFailure(feed, 'init --yes', /^1 .*conflict: the copy of vms fails: .*"picky".*\nTo do: /s);
  await restartGlobal(feed, 'max_logical_replication_workers = 1');
  await untilState(feed, /^stopped: .* no free worker/);
  await sql(feed.global, 'alter table vms drop name');
  await restartGlobal(feed, 'max_logical_replication_workers = 4\nlogging_collector = off');
  await untilState(feed, /^schema: vms: .*name/);
  await sql(feed.global, "alter table vms add name text; insert into vms values (10000000000001, 'in the way')");
  await obey(feed, /^conflict: the copy of vms fails/);
  await expectWhole(feed);
  await untilTrue(feed.region, 'select count(*) = 1 from pg_replication_slots');
}

/** Sends one SIGTERM when the repair has said what it waits for. */
async function interruptRepair({ file }: Deployment, says: RegExp): Promise<void> {
  const program = ourAgent().replace(/cfpgsql$/, 'cfha');
  const child = spawn(program, ['feed', 'repair', file, '--yes'], { timeout: 240_000, killSignal: 'SIGKILL' });
  let err = '';
  child.stderr.on('data', (bytes: Buffer) => {
    err += bytes.toString();
    if (!child.killed && says.test(err)) child.kill('SIGTERM');
  });
  await once(child, 'close');
  expect(child.exitCode === 130, `exit code ${child.exitCode}\n${err}`);
}

async function waitAloud(world: World): Promise<void> {
  const feed = await deployOneTable(world, 'logging_collector = on\nmax_prepared_transactions = 1');
  await mustFeed(feed, 'init', '--yes');
  await sql(feed.global, "begin; lock vms in share mode; prepare transaction 'blocker'");
  await sql(feed.region, "update vms set name = 'held up'");
  await interruptRepair(feed, /waiting for the feed of region 10/);
  await sql(feed.global, "rollback prepared 'blocker'");
  await untilTrue(feed.global, "select bool_and(name = 'held up') from vms");
  await sql(feed.global, 'delete from vms');
  await sql(feed.global, "begin; lock vms in share mode; prepare transaction 'blocker'");
  await interruptRepair(feed, /a statement has been running/);
  await sql(feed.global, "rollback prepared 'blocker'");
  await collide(feed);
  for (const words of ['verify', 'repair --yes'])
    await expectFailure(feed, words, /^1 .*duplicate key.*To do: .*cfha feed skip/s);
}

async function alterAloud(world: World): Promise<void> {
  const feed = await deployOneTable(world);
  await mustFeed(feed, 'init', '--yes');
  const script = join(world.root, 'change.sql');
  writeFileSync(script, 'alter table vms add cores int; select pg_sleep(15) from pg_publication');
  await expectExit(runFeed(feed, `apply-ddl ${script}`, '--yes'), 0, 'region 10: a statement has been running');
}

export const remedyCases: readonly Case<World>[] = [
  { level: 'full', name: 'F8 a failing copy ends init, and the status has each cause', play: failCopy },
  { level: 'full', name: 'S1 the printed remedy of each state ends with no difference', play: obeyAll },
  { level: 'full', name: 'S1 a wait names its cause, and ends at a stopped feed or at one SIGTERM', play: waitAloud },
  { level: 'full', name: 'S1 apply-ddl reports a long statement', play: alterAloud },
];
