// Configuration management writes postgresql.conf without the include lines, or takes its time to write it.
import assert from 'node:assert/strict';
import { appendFileSync, closeSync, openSync, readFileSync, renameSync, writeFileSync, writeSync } from 'node:fs';
import { readServerCatalog, readNextValue } from '../../../../../status/collect/fitness/catalog.ts';
import { findSettingDefects } from '../../../../../status/collect/fitness/settings.ts';
import type { Cluster } from '../../../../harness/agent/cluster.ts';
import { attribute, configure, file, monitor, transition, work } from '../../../../harness/agent/scenario.ts';
import { expect, waitUntil } from '../../../../harness/waiting.ts';
import type { ServersCase, ServersContext } from '../case.ts';

const readConfig = (pair: Cluster, node: string): string => readFileSync(`${pair.data(node)}/postgresql.conf`, 'utf8');

async function loseLines(pair: Cluster, node: string): Promise<void> {
  writeFileSync(`${pair.data(node)}/postgresql.conf`, readConfig(pair, node).replaceAll(/^include .*pgsql RA\n/gm, ''));
  await pair.ask(node, 'select pg_reload_conf()');
  const sql = "select 1 where current_setting('primary_conninfo') = ''";
  await waitUntil(`${node} has reloaded`, async () => (await pair.ask(node, sql)).length === 1, 20);
}

async function untilSynchronous(pair: Cluster): Promise<void> {
  const isSynchronous = async (): Promise<boolean> => {
    await pair.must(8, monitor('n1'));
    return pair.attribute('n2', 'data-status') === 'STREAMING|SYNC';
  };
  await waitUntil('n2 is synchronous', isSynchronous, 40);
}

const show = async (pair: Cluster, node: string, name: string): Promise<string | undefined> =>
  (await pair.ask<{ value: string }>(node, `select current_setting('${name}') as value`))[0]?.value;

const readLoadTime = async (pair: Cluster): Promise<string | undefined> =>
  (await pair.ask<{ at: string }>('n1', 'select pg_conf_load_time()::text as at'))[0]?.at;

/** Holds the standby's WAL receiver, and sees a commit wait for it. */
async function expectCommitToWait(pair: Cluster): Promise<void> {
  const [receiver] = await pair.ask<{ pid: number }>('n2', 'select pid from pg_stat_wal_receiver');
  assert(receiver !== undefined, 'n2 does not stream');
  process.kill(receiver.pid, 'SIGSTOP');
  const commit = pair.ask('n1', "select pg_logical_emit_message(true, 'work', 'x')");
  const waiting = "select 1 from pg_stat_activity where wait_event = 'SyncRep'";
  try {
    await waitUntil('the commit waits', async () => (await pair.ask('n1', waiting)).length === 1, 10);
  } finally {
    process.kill(receiver.pid, 'SIGCONT');
    await commit;
  }
}

/** Both nodes have a cfha.conf, with one setting that a reload changes and one that needs a restart. */
async function buildRegion({ cluster }: ServersContext): Promise<Cluster> {
  const pair = await cluster({ mode: 'sync' });
  const settings = "# cfha region test\nwal_keep_size = '77MB'\nshared_preload_libraries = 'auto_explain'\n";
  for (const node of ['n1', 'n2'])
    await pair.does(file(node, 'data/cfha.conf', settings), configure(node, "include_if_exists 'cfha.conf'"));
  await pair.replicates();
  await untilSynchronous(pair);
  return pair;
}

function dropLines(pair: Cluster, node: string): void {
  writeFileSync(`${pair.data(node)}/postgresql.conf`, readConfig(pair, node).replaceAll(/^include.*\n/gm, ''));
}

const readCatalog = (pair: Cluster) =>
  readServerCatalog({
    host: pair.sockets('n1'),
    port: Number(pair.side.parameters['pgport'] ?? '5432'),
    user: 'postgres',
    database: 'postgres',
    as: pair.side.rig.owner,
    timeoutMs: 30_000,
  });

async function listRestartObstacles(pair: Cluster): Promise<readonly string[]> {
  const setup = { view: { parameters: {}, vip: undefined }, node: 'n1' };
  const defects = findSettingDefects(await readCatalog(pair), setup, { now: [], next: [] });
  return defects
    .filter(({ afterRestart, says }) => afterRestart === 'deaf' && says.includes('cfha.conf'))
    .map(({ says }) => says);
}

const about = { number: 59, kind: 2, setup: 'servers' } as const;

export const cases: readonly ServersCase[] = [
  {
    ...about,
    title: 'the primary reloads a postgresql.conf that names no synchronous standby',
    level: 'release',
    play: async ({ cluster }) => {
      const pair = await cluster({ mode: 'sync' });
      await pair.replicates();
      await untilSynchronous(pair);
      const [path, whole] = [`${pair.data('n1')}/postgresql.conf`, readConfig(pair, 'n1')];
      const names = await show(pair, 'n1', 'synchronous_standby_names');
      const template = `${whole.replaceAll(/^include.*\n/gm, '')}synchronous_standby_names = ''\n`;
      const withLaterLine = `${whole}synchronous_standby_names = ''\n`;
      for (const text of ['', template, withLaterLine]) {
        const loaded = await readLoadTime(pair);
        writeFileSync(path, text);
        await pair.ask('n1', 'select pg_reload_conf()');
        await waitUntil('n1 has reloaded', async () => (await readLoadTime(pair)) !== loaded, 20);
        assert.equal(await show(pair, 'n1', 'synchronous_standby_names'), names);
        await expectCommitToWait(pair);
      }
      await pair.must(8, monitor('n1'));
      assert.equal(pair.attribute('n2', 'data-status'), 'STREAMING|SYNC');
      assert.equal(await show(pair, 'n1', 'cfpgsql.config'), path);

      await pair.must(0, file('n1', 'tmp/cfpgsql.conf', undefined), ...transition('stop', 'n2'));
      await pair.must(8, monitor('n1'));
      await waitUntil('n1 goes alone', async () => (await show(pair, 'n1', 'synchronous_standby_names')) === '', 10);

      await pair.does(configure('n2', "synchronous_standby_names = '*'"));
      await pair.must(0, ...transition('start', 'n2'));
      assert.equal(await show(pair, 'n2', 'synchronous_standby_names'), '');
      return 'Commits wait for the standby without a monitor, and a later line in the file prevents no start.';
    },
  },
  {
    ...about,
    title: 'postgresql.conf loses its include lines on two servers that run without the agent’s config_file',
    play: async ({ cluster }) => {
      const pair = await cluster({ mode: 'sync', parameters: { start_opt: '-c config_file=postgresql.conf' } });
      await pair.replicates();
      await untilSynchronous(pair);
      for (const restarts of [false, true]) {
        const pid = pair.postmaster('n2');
        for (const node of ['n2', 'n1']) await loseLines(pair, node);
        await pair.must(8, work('n1'), monitor('n1'));
        expect(pair.attribute('n2', 'score') === '-INFINITY', 'n2 may be promoted without the last commit');
        await pair.must(0, attribute('n2', 'cfpgsql-restart', restarts ? '1' : undefined), monitor('n2'));
        await untilSynchronous(pair);
        expect((pair.postmaster('n2') !== pid) === restarts, 'n2 must restart on request, and only then');
        for (const node of ['n1', 'n2'])
          expect(readConfig(pair, node).match(/pgsql RA/g)?.length === 2, `${node} lacks a line`);
      }
      return 'The monitors restore the lines, and the standby is out until it has caught up.';
    },
  },
  {
    ...about,
    title: 'a program pauses while it writes the configuration',
    play: async (context) => {
      const pair = await buildRegion(context);
      const [path, whole, loaded] = [
        `${pair.data('n1')}/postgresql.conf`,
        readConfig(pair, 'n1'),
        await readLoadTime(pair),
      ];
      const half = whole.slice(0, whole.indexOf('\n', whole.length / 2) + 1);

      renameSync(path, `${path}.old`);
      await pair.must(8, monitor('n1'));
      renameSync(`${path}.old`, path);

      writeFileSync(path, half.slice(0, -1));
      await pair.must(8, monitor('n1'));
      appendFileSync(path, whole.slice(half.length - 1));
      assert.equal(readConfig(pair, 'n1'), whole);

      // The loss of the standby and a requested restart both need the lines at once.
      const [handle, pid] = [openSync(path, 'w'), pair.postmaster('n1')];
      writeSync(handle, half);
      await pair.must(0, ...transition('stop', 'n2'));
      await pair.must(8, monitor('n1'), attribute('n1', 'cfpgsql-restart', '1'), monitor('n1'));
      await pair.does(attribute('n1', 'cfpgsql-restart', undefined));
      writeSync(handle, whole.slice(half.length));
      closeSync(handle);
      assert.deepEqual([readConfig(pair, 'n1'), await readLoadTime(pair), pair.postmaster('n1')], [whole, loaded, pid]);

      const rules = openSync(`${pair.data('n1')}/pg_hba.conf`, 'a');
      writeSync(rules, '# more follows\n');
      await pair.must(8, monitor('n1'));
      assert.equal(await readLoadTime(pair), loaded);
      closeSync(rules);
      await pair.must(8, monitor('n1'));
      assert.equal(await show(pair, 'n1', 'synchronous_standby_names'), '');
      return 'The file stays as it is written, and the server reloads when the program has ended.';
    },
  },
  {
    ...about,
    title: 'postgresql.conf loses the line for cfha.conf too',
    play: async (context) => {
      const pair = await buildRegion(context);
      const loaded = await readLoadTime(pair);
      dropLines(pair, 'n1');
      assert.equal(readNextValue(await readCatalog(pair), 'shared_preload_libraries'), '');
      assert.equal((await listRestartObstacles(pair)).length, 1);
      const isRestored = async (): Promise<boolean> => {
        await pair.must(8, monitor('n1'));
        return readConfig(pair, 'n1').includes('pgsql RA');
      };
      await waitUntil('the lines are back', isRestored, 90);
      assert.deepEqual([await readLoadTime(pair), await listRestartObstacles(pair)], [loaded, []]);
      assert.equal(pair.attribute('n2', 'data-status'), 'STREAMING|SYNC');

      const hasSize = (size: string) => async () => (await show(pair, 'n1', 'wal_keep_size')) === size;
      dropLines(pair, 'n1');
      await pair.ask('n1', 'select pg_reload_conf()');
      await waitUntil('n1 has lost the setting', async () => !(await hasSize('77MB')()), 20);
      await pair.must(8, monitor('n1'));
      await waitUntil('n1 has the setting again', hasSize('77MB'), 20);

      await pair.must(0, ...transition('stop', 'n2'));
      dropLines(pair, 'n2');
      await pair.must(0, ...transition('start', 'n2'));
      assert.equal(await show(pair, 'n2', 'wal_keep_size'), '77MB');
      return 'Monitors and starts restore that line, and only a server that has lost the settings is reloaded.';
    },
  },
];
