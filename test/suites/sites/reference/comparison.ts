// The same faults for the reference's rules and for ours, side by side.
import { service, type Check, type Pair } from '../../../harness/sites/pair.ts';
import { operate, cutLine, freeze, mendLine, thaw } from '../../../harness/sites/tell.ts';
import { addressOf } from '../../../harness/testbed/layout.ts';
import { sleep } from '../../../harness/testbed/processes.ts';
import { waitUntil } from '../../../harness/waiting.ts';
import type { Case } from '../cases.ts';

/** `breaks`: the fault. The effect of the fault is measured, and then the pair is set up again. */
export type Fault = Pick<Case, 'name'> & Readonly<{ check?: Check; breaks: (pair: Pair) => Promise<void> }>;

const secondsOfCut = 20;

/** What the standby still has to replay when it is promoted: seconds of work. */
async function holdReplay(pair: Pair): Promise<void> {
  const sql = (node: 'db1' | 'db2', text: string) =>
    pair.sh(node, `su -c "psql -XAtq vmdb_production" postgres <<'E'\n${text}\nE`, { timeoutMs: 180_000 });
  await sql('db2', 'select pg_wal_replay_pause()');
  await sql(
    'db1',
    `create table if not exists backlog (n int, t text);
create index if not exists backlog_t on backlog (t);
insert into backlog select n, md5(n::text) from generate_series(1, 400000) n`,
  );
  const received = `select pg_last_wal_receive_lsn() > pg_last_wal_replay_lsn() and pg_last_wal_receive_lsn() >= '${(await sql('db1', 'select pg_current_wal_flush_lsn()')).trim()}'`;
  await waitUntil('the standby has received it', async () => (await sql('db2', received)).trim() === 't', 60);
}

export const comparedFaults: readonly Fault[] = [
  {
    name: 'the line between the sites cut for 20 s',
    breaks: async (pair) => {
      await cutLine(pair, { node: 'db1', to: addressOf('db2'), how: 'unreachable' });
      await sleep(secondsOfCut * 1000);
      await mendLine(pair, 'db1');
      await sleep(5000);
    },
  },
  {
    name: 'the first site isolated for 20 s',
    breaks: async (pair) => {
      const others = pair.testbed.nodes().filter((node) => node !== 'db1');
      for (const node of others) await cutLine(pair, { node, to: addressOf('db1'), how: 'unreachable' });
      await sleep(secondsOfCut * 1000);
      for (const node of others) await mendLine(pair, node);
      await sleep(10_000);
    },
  },
  {
    name: 'the first site’s database stopped, WAL left to replay',
    breaks: async (pair) => {
      await holdReplay(pair);
      await pair.sh('db1', `systemctl stop ${service}`);
      await sleep(30_000);
    },
  },
  ...(['tcp', 'http'] as const).map((check) => ({
    name: `a wreck that listens for 30 s (${check.toUpperCase()} check)`,
    check,
    breaks: async (pair: Pair) => {
      await freeze(pair, 'db1');
      await sleep(30_000);
      await thaw(pair, 'db1');
      await sleep(5000);
    },
  })),
];

/** Ours: the first site is the primary again, without a look at what was broken. */
export async function settle(pair: Pair): Promise<void> {
  const status = JSON.parse(await pair.sh('db1', 'cfha global status --json || true')) as {
    here: { server: string; gate: string };
  };
  if (status.here.server === 'primary' && status.here.gate === 'open') return;
  await operate(pair, 'db1', 'rejoin db1 --accept-loss --yes');
  await waitUntil(
    'switchover',
    () =>
      operate(pair, 'db1', 'switchover --yes').then(
        () => true,
        () => false,
      ),
    60,
  );
}
