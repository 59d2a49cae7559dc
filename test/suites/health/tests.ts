// What traffic managers must be told about real servers.
import { execFileSync, type ChildProcess } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';
import { createServerChecker } from '../../../status/serve/watch.ts';
import { query } from '../../../lib/postgres/client/session.ts';
import { healthRole, healthRoleSql } from '../../../lib/postgres/server/health-role.ts';
import { notAllowed } from '../../harness/health/forbidden-statements.ts';
import {
  postmaster,
  primary,
  probe,
  serve,
  standbyOf,
  untilAnswer,
  type Probed,
  type Served,
  type Site,
} from '../../harness/health/site.ts';
import { port, promote, sql, start, stop } from '../../harness/postgres/instance.ts';
import type { Case } from '../../harness/suite/case.ts';
import { watchOwnStalls } from '../../harness/suite/own-stalls.ts';
import { waitUntil } from '../../harness/waiting.ts';

const unless = (holds: boolean, problem: string): string[] => (holds ? [] : [problem]);
const reason = ({ body }: Probed): unknown => body['reason'];

/** A new standby does not know its lag before its primary writes, or sends a keepalive after wal_sender_timeout / 2. */
const write = ({ instance }: Served): Promise<unknown> =>
  sql(instance, `select pg_logical_emit_message(true, 'test', '')`);

const roles: Case<Site> = {
  name: 'a primary and its standby; the promotion is seen within a second, and the end of the old primary',
  level: 'full',
  play: async (site) => {
    const one = await primary(site);
    const two = await standbyOf(site, one);
    const answers = async (of: Served, ...paths: string[]) =>
      (await Promise.all(paths.map((path) => probe(of, path)))).map(({ status }) => status).join(' ');
    const paths = ['/primary', '/', '/standby', '/health', '/standby?lag=1MB', '/nothing', '/standby?lag=x'];
    const ofPatroni = [
      '/read-write',
      '/leader',
      '/replica?lag=1MB&replication_state=streaming',
      '/read-only',
      '/readiness',
      '/patroni',
    ];
    await write(one);
    await untilAnswer(two, '/standby?lag=1MB', 200);
    const [ofOne, ofTwo] = [await answers(one, ...paths), await answers(two, ...paths)];
    const patroni = [await answers(one, ...ofPatroni), await answers(two, ...ofPatroni)].join(', ');
    const stalledMs = watchOwnStalls();
    await stop(one.instance, 'fast');
    const gone = await untilAnswer(one, '/primary', 503);
    const absent = await probe(one, '/health');
    await promote(two.instance);
    const seen = await untilAnswer(two, '/primary', 200);
    console.log(`       end seen after ${gone.toFixed(0)} ms, promotion after ${seen.toFixed(0)} ms`);
    return [
      ...unless(ofOne === '200 200 503 200 503 404 400', `the primary: ${ofOne}`),
      ...unless(ofTwo === '503 503 200 200 200 404 400', `the standby: ${ofTwo}`),
      ...unless(patroni === '200 200 503 200 200 200, 503 503 200 200 200 200', `Patroni's paths: ${patroni}`),
      ...unless(Math.max(gone, seen) < 1000 + stalledMs(), 'it took longer than a second'),
      ...unless(reason(absent) === 'NOT_RUNNING' && absent.status === 503, JSON.stringify(absent)),
    ];
  },
};

/** Answers for as long as `still` is so; all must be in time. */
async function answersWhile(one: Served, count: number): Promise<Probed[]> {
  const all: Probed[] = [];
  for (let n = 0; n < count; n++) all.push(await probe(one, '/primary'));
  return all;
}

const frozen: Case<Site> = {
  name: 'a frozen postmaster, a frozen session, a frozen server: 503 within a second each time, and 200 when it thaws',
  level: 'full',
  play: async (site) => {
    const one = await primary(site);
    const [row] = await sql<{ pid: number }>(
      one.instance,
      `select pid from pg_stat_activity where application_name = 'cfha serve'`,
    );
    const main = postmaster(one.instance);
    const session = row?.pid ?? 0;
    const problems: string[] = unless(session > 0, 'it keeps no session');
    for (const [what, pids] of [
      ['postmaster', [main]],
      ['session', [session]],
      ['server', [main, session]],
    ] as const) {
      const stalledMs = watchOwnStalls();
      pids.forEach((pid) => process.kill(pid, 'SIGSTOP'));
      const after = await untilAnswer(one, '/primary', 503, 5);
      const all = await answersWhile(one, 3);
      pids.forEach((pid) => process.kill(pid, 'SIGCONT'));
      const slowest = Math.max(...all.map(({ ms }) => ms));
      const thawed = await untilAnswer(one, '/primary', 200, 5);
      console.log(
        `       ${what}: 503 after ${after.toFixed(0)} ms, answers within ${slowest.toFixed(0)} ms, 200 again after ${thawed.toFixed(0)} ms`,
      );
      problems.push(
        ...unless(
          all.every((each) => each.status === 503 && reason(each) === 'SERVER_SILENT'),
          `${what}: ${JSON.stringify(all)}`,
        ),
        // The endpoint itself takes at most 700 ms; the rest is the machine's.
        ...unless(slowest < 1000 + stalledMs() && after < 1300 + stalledMs(), `${what}: too late`),
      );
    }
    return problems;
  },
};

const lagging: Case<Site> = {
  name: 'a standby whose replay is paused, in bytes and in seconds; one that has lost its primary',
  level: 'full',
  play: async (site) => {
    const one = await primary(site);
    const two = await standbyOf(site, one);
    await sql(one.instance, 'create table t (x text)');
    await untilAnswer(two, '/standby?lag=1s', 200);
    await sql(two.instance, 'select pg_wal_replay_pause()');
    await sql(one.instance, `insert into t select repeat('x', 100) from generate_series(1, 5000)`);
    await untilAnswer(two, '/standby?lag=100kB', 503);
    await untilAnswer(two, '/standby?lag=1s', 503);
    const paused = [await probe(two, '/standby?lag=100kB'), await probe(two, '/standby?lag=1s')].map(reason).join();
    const without = await probe(two, '/standby');
    await sql(two.instance, 'select pg_wal_replay_resume()');
    await untilAnswer(two, '/standby?lag=100kB', 200);
    await untilAnswer(two, '/standby?lag=1s', 200);
    await stop(one.instance, 'immediate');
    await untilAnswer(two, '/standby?lag=1GB', 503);
    const alone = await probe(two, '/standby?lag=1GB');
    return [
      ...unless(paused === 'STANDBY_LAGGING,STANDBY_LAGGING', `paused: ${paused}`),
      ...unless(without.status === 200, `without a limit: ${JSON.stringify(without)}`),
      ...unless(reason(alone) === 'STANDBY_DISCONNECTED', `alone: ${JSON.stringify(alone)}`),
    ];
  },
};

const taken: Case<Site> = {
  name: 'all connections used up: 200 as long as the kept session answers; 503 with the reason where there is none',
  level: 'full',
  play: async (site) => {
    const one = await primary(site);
    await untilAnswer(one, '/primary', 200);
    const clients: pg.Client[] = [];
    const more = async (): Promise<boolean> => {
      const client = new pg.Client({ host: one.instance.folder, port, user: 'postgres', database: 'postgres' });
      client.on('error', () => undefined);
      return client.connect().then(
        () => clients.push(client) > 0,
        () => false,
      );
    };
    while (await more());
    const kept = await answersWhile(one, 5);
    one.serve.kill('SIGKILL');
    await waitUntil('it has ended', async () => (await probe(one, '/health')).status === 0, 20);
    while (await more()); // the place of its session
    one.serve = serve(one.instance, one.port);
    await waitUntil('cfha serve answers', async () => (await probe(one, '/health')).status !== 0, 20);
    const sessionless = await probe(one, '/primary');
    await clients.pop()?.end();
    await untilAnswer(one, '/primary', 200);
    await Promise.all(clients.map((client) => client.end()));
    return [
      ...unless(clients.length > 20, `only ${clients.length} connections`),
      ...unless(
        kept.every(({ status }) => status === 200),
        `with a session: ${JSON.stringify(kept)}`,
      ),
      ...unless(
        sessionless.status === 503 && reason(sessionless) === 'CONNECTIONS_FULL',
        `without one: ${JSON.stringify(sessionless)}`,
      ),
    ];
  },
};

const unwritable: Case<Site> = {
  name: 'a primary that may not write is none; one whose commits wait for a standby is one',
  level: 'full',
  play: async (site) => {
    const one = await primary(site);
    const set = async (name: string, value: string): Promise<void> => {
      await sql(one.instance, `alter system set ${name} = '${value}'`);
      await sql(one.instance, 'select pg_reload_conf()');
    };
    await set('default_transaction_read_only', 'on');
    await untilAnswer(one, '/primary', 503);
    const readOnly = await probe(one, '/primary');
    await sql(one.instance, `begin read write; alter system reset default_transaction_read_only`).catch(
      () => undefined,
    );
    execFileSync('sed', ['-i', '/default_transaction_read_only/d', `${one.instance.data}/postgresql.auto.conf`]);
    await sql(one.instance, 'select pg_reload_conf()');
    await untilAnswer(one, '/primary', 200);
    await set('synchronous_standby_names', 'nobody');
    const waiting = sql(one.instance, 'create table waits (n int)').catch(() => undefined);
    await waitUntil(
      'a commit waits',
      async () => (await sql(one.instance, `select from pg_stat_activity where wait_event = 'SyncRep'`)).length > 0,
      20,
    );
    // Until the next write has proven it again.
    const until6 = performance.now() + 6000;
    const all: Probed[] = [];
    while (performance.now() < until6) all.push(await probe(one, '/primary'), await probe(one, '/health'));
    await sql(one.instance, `select pg_cancel_backend(pid) from pg_stat_activity where wait_event = 'SyncRep'`);
    await waiting;
    return [
      ...unless(reason(readOnly) === 'PRIMARY_READ_ONLY', JSON.stringify(readOnly)),
      ...unless(
        all.every(({ status }) => status === 200),
        JSON.stringify(all.find(({ status }) => status !== 200)),
      ),
    ];
  },
};

type Counters = { commits: number; lsn: string };
const countersOf = async ({ instance }: Served): Promise<Counters> =>
  (
    await sql<Counters>(
      instance,
      `select pg_stat_clear_snapshot(), xact_commit::int as commits, pg_current_wal_lsn()::text as lsn from pg_stat_database where datname = 'postgres'`,
    )
  )[0] ?? { commits: 0, lsn: '0/0' };

/** CPU time of all processes of a server, in clock ticks of 10 ms; what has ended counts with its parent. */
function ticksOf(main: number): number {
  const fields = readFileSync(`/proc/${main}/stat`, 'utf8').split(') ')[1]?.split(' ').map(Number) ?? [];
  return [11, 12, 13, 14].reduce((sum, n) => sum + (fields[n] ?? 0), 0);
}

const cheap: Case<Site> = {
  name: '100 probes a second cost the server nothing: some questions a second, and a write every five',
  level: 'full',
  play: async (site) => {
    const one = await primary(site);
    await untilAnswer(one, '/primary', 200);
    const main = postmaster(one.instance);
    const before = await countersOf(one);
    const ticks = ticksOf(main);
    const seconds = 10;
    const stalledMs = watchOwnStalls();
    const began = performance.now();
    const all: Promise<Probed>[] = [];
    for (let n = 0; n < seconds * 100; n++) {
      await sleep(10);
      all.push(probe(one, n % 2 === 0 ? '/primary' : '/health'));
    }
    const answers = await Promise.all(all);
    const took = (performance.now() - began) / 1000;
    await waitUntil('the counters are there', async () => (await countersOf(one)).commits !== before.commits, 20);
    const ticksAfter = ticksOf(main);
    const after = await countersOf(one);
    const [difference] = await sql<{ bytes: number }>(
      one.instance,
      `select pg_wal_lsn_diff('${after.lsn}', '${before.lsn}')::int as bytes`,
    );
    const commits = after.commits - before.commits;
    // The endpoint gives the server 700 ms. SERVER_SILENT is the right answer if the machine has stalled that long.
    const bad = answers.filter(
      (each) => each.status !== 200 && !(reason(each) === 'SERVER_SILENT' && stalledMs() > 700),
    );
    const bytes = difference?.bytes ?? Infinity;
    console.log(
      `       ${answers.length} probes in ${took.toFixed(1)} s: ${commits} transactions, ${bytes} bytes of WAL, ${(ticksAfter - ticks) * 10} ms CPU of ended processes`,
    );
    return [
      ...unless(bad.length === 0, `${bad.length} answers: ${JSON.stringify(bad[0])}`),
      // Four a second at most, the write's, and those of this test. Runs of 10 to 11 s have counted 73 and 74.
      ...unless(commits < took * 6 + 20, `${commits} transactions`),
      ...unless(bytes < 10_000, `${bytes} bytes of WAL`),
    ];
  },
};

const gated: Case<Site> = {
  name: 'a gate that is closed, that hangs, or that cannot be asked: no primary, and in time',
  level: 'full',
  play: async (site) => {
    const one = await primary(site);
    const never = new Promise<boolean>(() => undefined);
    const gates = {
      open: () => Promise.resolve(true),
      closed: () => Promise.resolve(false),
      hung: () => never,
      broken: () => Promise.reject(new Error('no')),
    };
    const target = { host: one.instance.folder, port, user: 'postgres', database: 'postgres', as: site.rig.owner };
    const problems: string[] = [];
    for (const [name, gate] of Object.entries(gates)) {
      const watched = createServerChecker({ target, gate, limitMs: 800, freshMs: 250, testWriteValidMs: 5000 });
      const [began, stalledMs] = [performance.now(), watchOwnStalls()];
      const { gateOpen, failure, written } = await watched.find();
      watched.end();
      problems.push(
        ...unless(
          gateOpen === (name === 'open') && failure === undefined && written,
          `${name}: ${String(gateOpen)} ${JSON.stringify(failure)}`,
        ),
        ...unless(performance.now() - began < 1000 + stalledMs(), `${name}: too late`),
      );
    }
    return problems;
  },
};

const powerless: Case<Site> = {
  name: 'the role of cfha serve: it sees and proves what the owner does, on both servers, and may do nothing else',
  level: 'full',
  play: async (site) => {
    const one = await primary(site);
    await sql(one.instance, healthRoleSql);
    await sql(one.instance, healthRoleSql); // as bootstrap does, whatever is there
    const two = await standbyOf(site, one);
    await write(one);
    await untilAnswer(two, '/standby?lag=1MB', 200);
    const problems: string[] = [];
    for (const { instance } of [one, two]) {
      const target = { host: instance.folder, port, user: healthRole, database: 'postgres', as: site.rig.owner };
      const watched = createServerChecker({
        target,
        gate: () => Promise.resolve(true),
        limitMs: 5000,
        freshMs: 250,
        testWriteValidMs: 5000,
      });
      const { state, failure, written } = await watched.find();
      watched.end();
      const isPrimary = instance === one.instance;
      problems.push(
        ...unless(failure === undefined && written === isPrimary, `${instance.name}: ${JSON.stringify(failure)}`),
        ...unless(isPrimary || state?.lagBytes !== undefined, `${instance.name}: it does not see the lag`),
      );
    }
    const target = { host: one.instance.folder, port, user: healthRole, database: 'postgres', as: site.rig.owner };
    for (const text of notAllowed) {
      const [answer] = await query({ ...target, timeoutMs: 5000 }, (rows) => (rows.length === 0 ? text : undefined));
      problems.push(...unless(answer !== undefined && 'failure' in answer, `it may: ${text}`));
    }
    return problems;
  },
};

const ended = (child: ChildProcess): Promise<number> =>
  new Promise((resolve) => child.once('exit', (code) => resolve(code ?? 255)));

const lifecycle: Case<Site> = {
  name: 'it exits with 0 after SIGTERM, with 1 where it cannot listen, and it answers before its server runs',
  level: 'full',
  play: async (site) => {
    const one = await primary(site);
    const second = await ended(serve(one.instance, one.port));
    const first = ended(one.serve);
    one.serve.kill('SIGTERM');
    const told = await first;
    await stop(one.instance, 'fast');
    one.serve = serve(one.instance, one.port);
    await waitUntil('it answers', async () => (await probe(one, '/health')).status === 503, 20);
    await start(one.instance);
    await untilAnswer(one, '/primary', 200, 5);
    return [
      ...unless(second === 1, `a second one on the port ended with ${second}`),
      ...unless(told === 0, `told to end, it ended with ${told}`),
    ];
  },
};

export const tests: readonly Case<Site>[] = [
  roles,
  frozen,
  lagging,
  cheap,
  taken,
  unwritable,
  gated,
  powerless,
  lifecycle,
];
