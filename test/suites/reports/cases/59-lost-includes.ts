// Configuration management writes postgresql.conf without the agent's include lines, and reloads.
import { readFileSync, writeFileSync } from 'node:fs';
import type { Cluster } from '../../../harness/agent/cluster.ts';
import { attribute, monitor, work } from '../../../harness/agent/scenario.ts';
import { expect, waitUntil } from '../../../harness/waiting.ts';
import type { ServersCase } from '../case.ts';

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

export const cases: readonly ServersCase[] = [
  {
    number: 59,
    kind: 2,
    setup: 'servers',
    title: 'postgresql.conf loses its include lines on both nodes',
    before: 'The standby stopped streaming, and a restart in place did not help.',
    play: async ({ cluster }) => {
      const pair = await cluster({ mode: 'sync' });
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
];
