// Databases whose indexes were made with another version of the C library than the nodes have.
import { judgeStaticChecks } from '../../../../verify/static/checks.ts';
import type { NodeFacts } from '../../../../verify/static/facts.ts';
import type { Cluster } from '../../../harness/agent/cluster.ts';
import { expect } from '../../../harness/waiting.ts';
import { aNode, aPlatform, facts } from '../../../unit/verify/pretend-nodes.ts';
import type { FunctionCase, ServersCase } from '../case.ts';
import { useThisHost } from '../../../../lib/host/connections.ts';
import { readNodeFacts } from '../../../../verify/static/facts-collection.ts';

function judged(code: string, nodes: readonly NodeFacts[]): string {
  const found = judgeStaticChecks(facts({ nodes })).find((one) => one.code === code);
  if (found?.verdict !== 'broken' || found.severity !== 'critical') throw new Error(`${code} is ${found?.verdict}`);
  return `${found.evidence.join('; ')}: ${found.remedy}`;
}

/** What cfha verify reads of n1's server. */
async function asked(pair: Cluster): Promise<NodeFacts> {
  const { cib } = facts();
  const attributes = {
    ...cib.postgres.attributes,
    pgdata: pair.data('n1'),
    socketdir: pair.sockets('n1'),
    pgport: pair.side.parameters['pgport'] ?? '5432',
    pgctl: `${pair.side.rig.programs}/pg_ctl`,
  };
  const view = { ...cib.view, nodes: [], fenceSetup: { ...cib.view.fenceSetup, devices: [] } };
  const found = await readNodeFacts(useThisHost('db1'), 'db1', {
    ...cib,
    view,
    postgres: { ...cib.postgres, attributes },
  });
  if ('silent' in found) throw new Error(found.silent);
  return found.node;
}

export const cases: readonly (FunctionCase | ServersCase)[] = [
  {
    number: 20,
    kind: 8,
    setup: 'function',
    title: 'the nodes have different versions of glibc: cfha verify reports it as critical',
    play: () => {
      const nodes = [aNode('db1'), aNode('db2', { platform: aPlatform({ libraries: { glibc: '2.41', ICU: '76' } }) })];
      return Promise.resolve(`${judged('GLIBC_ALIKE', nodes)}.`);
    },
  },
  {
    number: 20,
    kind: 8,
    setup: 'servers',
    title: 'a database has another version of its collation recorded than its server has: cfha verify names both',
    play: async ({ cluster }) => {
      const pair = await cluster({ mode: 'async' });
      await pair.replicates();
      const [database] = await pair.ask<{ name: string }>('n1', "select current_setting('server_version') as name");
      expect(Number.parseInt(database?.name ?? '') >= 15, 'PostgreSQL records a version from 15 on');
      expect((await asked(pair)).platform.collations.length === 0, 'there is a difference before one is made');
      await pair.ask(
        'n1',
        `create database "it's new" template template0 encoding utf8 locale_provider icu icu_locale 'de' lc_collate 'C.UTF-8' lc_ctype 'C.UTF-8'`,
      );
      await pair.ask('n1', "update pg_database set datcollversion = '2.28' where datname = 'it''s new'");
      const told = judged('COLLATIONS', [await asked(pair)]);
      expect(/database it's new: recorded version 2\.28, version of this node \d/.test(told), told);
      return `${told}.`;
    },
  },
];
