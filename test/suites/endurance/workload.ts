// What keeps the region busy: PostgreSQL's own clients with their default settings, each started again when it ends.
import type { ChildProcess } from 'node:child_process';
import { sqlOn } from '../../harness/region/several.ts';
import { vipAddress } from '../../harness/testbed/layout.ts';
import { exitCode, killProcessGroup, sleep } from '../../harness/testbed/processes.ts';
import { becomesTrue, expect } from '../../harness/waiting.ts';
import { locateCa, synchronisesSlots, type Region } from './region.ts';

type Client = Readonly<{ name: string; argv: readonly string[]; input?: string; user?: string; database?: string }>;

export type Workload = Readonly<{ stop: () => Promise<void> }>;

const slotName = 'subscriber';

const psql = ['psql', '-Xq', '-v', 'ON_ERROR_STOP=1'];

const clients: readonly Client[] = [
  { name: 'pgbench', argv: ['pgbench', '--no-vacuum', '--client=2', '--rate=20', '--time=86400'] },
  { name: 'report', argv: psql, input: "select compute('5 minutes')" },
  {
    name: 'scratch',
    argv: psql,
    input: 'create temp table scratch as select generate_series(1, 20000) n;\ninsert into scratch values (0) \\watch 1',
  },
  { name: 'wiki', argv: psql, database: 'wiki', input: 'update pages set edits = edits + 1 where id <= 20 \\watch 1' },
  {
    name: 'subscriber',
    user: 'subscriber',
    argv: [
      'pg_recvlogical',
      '--dbname=vmdb_production',
      `--slot=${slotName}`,
      '--start',
      '--no-loop',
      '--file=/dev/null',
      '--status-interval=1',
      '--option=proto_version=1',
      '--option=publication_names=all_rows',
    ],
  },
];

const clientNames = clients.map(({ name }) => name);

// A backend that computes does not notice the death of its postmaster, whereas pg_sleep() would. Nor does one that
// waits for a program, which leaves most of the processor to the nodes.
const schema = `
create function compute(duration interval) returns void language plpgsql security definer as $$
begin
  while clock_timestamp() < statement_timestamp() + duration loop
    for n in 1..100000 loop end loop;
    copy (select where false) to program 'sleep 0.5';
  end loop;
end $$;
create publication all_rows for all tables;
set role cloudforms;
create table payments (id bigint primary key);
\\connect wiki
set role cloudforms;
create table pages as select id, 0 as edits, repeat(md5(id::text), 20) as body from generate_series(1, 2000) id;
\\connect ledger
set role cloudforms;
create table entries as select id, md5(id::text) as note from generate_series(1, 20000) id;`;

function formatCall(region: Region, { name, argv, user = 'cloudforms', database = 'vmdb_production' }: Client) {
  const password = region.stage.region.passwords.cloudforms.secret;
  const login = [`PGHOST=${vipAddress}`, `PGUSER=${user}`, `PGDATABASE=${database}`, `PGPASSWORD=${password}`];
  const tls = ['PGSSLMODE=verify-full', `PGSSLROOTCERT=${locateCa(region)}`];
  // No client outlives an interrupted run.
  return ['setpriv', '--pdeathsig=KILL', 'env', ...login, ...tls, `PGAPPNAME=${name}`, ...argv];
}

export async function installWorkload(region: Region, primary: string): Promise<void> {
  const argv = ['pgbench', '--initialize', '--scale=2', '--quiet'];
  await region.stage.must('admin', formatCall(region, { name: 'pgbench', argv }));
  await sqlOn(region.stage, primary, schema);
}

export function startWorkload(region: Region): Workload {
  const running = new Set<ChildProcess>();
  const state = { isStopped: false };
  const keepRunning = async (client: Client): Promise<void> => {
    while (!state.isStopped) {
      const child = region.stage.testbed.start('admin', formatCall(region, client), {
        stdio: ['pipe', 'ignore', 'ignore'],
        detached: true,
      });
      running.add(child);
      child.stdin?.on('error', () => undefined); // a client that cannot connect ends without reading
      child.stdin?.end(`${client.input ?? ''}\n`);
      await exitCode(child);
      running.delete(child);
      await sleep(2000);
    }
  };
  const loops = clients.map(keepRunning);
  const stop = async (): Promise<void> => {
    state.isStopped = true;
    await Promise.all([...[...running].map(killProcessGroup), ...loops]);
  };
  return { stop };
}

/** Commits the prepared transaction, if there is one. Returns false if there is none. */
export async function commitPayment({ stage }: Region, primary: string): Promise<boolean> {
  const isPrepared = (await sqlOn(stage, primary, 'select gid from pg_prepared_xacts')) === 'payment';
  if (isPrepared) await sqlOn(stage, primary, "commit prepared 'payment'");
  return isPrepared;
}

/**
 * Replaces a slot that a failover has lost, and prepares the next transaction. That comes last, because it holds a new
 * slot back.
 */
export async function renewWorkload(region: Region, primary: string): Promise<void> {
  const { stage, shape } = region;
  const failover = synchronisesSlots(shape) ? ', failover => true' : '';
  const creation = `select pg_create_logical_replication_slot('${slotName}', 'pgoutput'${failover})
  where not exists (select from pg_replication_slots where slot_name = '${slotName}')`;
  await sqlOn(stage, { node: primary, timeoutMs: 300_000 }, creation);
  if (synchronisesSlots(shape)) await waitForSlotCopy(region, primary);
  await sqlOn(stage, primary, `begin; insert into payments values (${Date.now()}); prepare transaction 'payment'`);
}

/**
 * Until the standby has its copy, cfha refuses a switchover. A slot advances at a snapshot in the WAL, by default every
 * 15 s.
 */
async function waitForSlotCopy({ stage }: Region, primary: string): Promise<void> {
  const sql = 'select slot_name from pg_replication_slots where synced and not temporary';
  const isCopied = async (): Promise<boolean> => {
    if ((await sqlOn(stage, stage.otherThan(primary), sql)) === slotName) return true;
    await sqlOn(stage, primary, 'select pg_log_standby_snapshot()');
    return false;
  };
  expect(await becomesTrue(isCopied, { seconds: 420, everyMs: 2000 }), 'the standby does not synchronise the slot');
}

/** Waits until each client has a session again. Returns the problems. */
export async function judgeClients({ stage }: Region, primary: string): Promise<readonly string[]> {
  let absent: readonly string[] = [];
  const areAllBack = async (): Promise<boolean> => {
    const present = (await sqlOn(stage, primary, 'select application_name from pg_stat_activity')).split('\n');
    absent = clientNames.filter((name) => !present.includes(name));
    return absent.length === 0;
  };
  await becomesTrue(areAllBack, { seconds: 120, everyMs: 1000 });
  return absent.map((name) => `the client ${name} has no session`);
}
