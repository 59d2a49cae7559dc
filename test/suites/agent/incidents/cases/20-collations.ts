// Databases whose indexes were made with another version of the C library than the nodes have.
import type { InspectedHost } from '../../../../../status/facts/inspection.ts';
import type { InspectionFacts } from '../../../../../status/judge/inspection-judgement.ts';
import { describeRemedy } from '../../../../../verify/report/static-text.ts';
import type { Cluster } from '../../../../harness/agent/cluster.ts';
import { expect } from '../../../../harness/waiting.ts';
import { facts, findCode, formatCibWith, measure } from '../../../../unit/verify/pretend-nodes.ts';
import type { FunctionCase, ServersCase } from '../case.ts';
import { useThisHost } from '../../../../../lib/host/connections.ts';
import { inspectNode } from '../../../../../verify/static/inspection.ts';

function judged(code: string, changes: Partial<InspectionFacts>): string {
  const [found] = findCode(code, facts(changes));
  if (found?.severity !== 'critical') throw new Error(`${code} is ${found?.severity ?? 'not found'}`);
  return `${found.says}: ${describeRemedy(found)}`;
}

/** What cfha verify reads of n1's server. */
async function asked(pair: Cluster): Promise<InspectedHost> {
  const cibText = formatCibWith({
    pgdata: pair.data('n1'),
    socketdir: pair.sockets('n1'),
    pgport: pair.side.parameters['pgport'] ?? '5432',
    pgctl: `${pair.side.rig.programs}/pg_ctl`,
  });
  const { host } = await inspectNode(useThisHost('db1'), 'db1', { cib: facts({}, cibText).cib, cibText });
  return host;
}

export const cases: readonly (FunctionCase | ServersCase)[] = [
  {
    number: 20,
    kind: 8,
    setup: 'function',
    title: 'the nodes have different versions of glibc: cfha verify reports it as critical',
    play: () => {
      const sorting = (glibc: string) => measure({ server: { sorting: { glibc } } });
      const measurements = { db1: sorting('2.36'), db2: sorting('2.41') };
      return Promise.resolve(`${judged('COLLATIONS_DIFFER', { measurements })}.`);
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
      expect((await asked(pair)).server?.changedCollations.length === 0, 'there is a difference before one is made');
      await pair.ask(
        'n1',
        `create database "it's new" template template0 encoding utf8 locale_provider icu icu_locale 'de' lc_collate 'C.UTF-8' lc_ctype 'C.UTF-8'`,
      );
      await pair.ask('n1', "update pg_database set datcollversion = '2.28' where datname = 'it''s new'");
      const told = judged('COLLATION_CHANGED', { hosts: [await asked(pair)] });
      expect(/database it's new: recorded version 2\.28, version of this node \d/.test(told), told);
      return `${told}.`;
    },
  },
];
