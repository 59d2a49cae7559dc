// The synchronous standby could not serve the application, and the other standby could.
import { quick, three } from '../../../harness/agent/scenarios/pairs.ts';
import { attribute, monitor, work } from '../../../harness/agent/scenario.ts';
import { expect, waitUntil } from '../../../harness/waiting.ts';
import type { ServersCase } from '../case.ts';

export const cases: readonly ServersCase[] = ['0', '1'].map((quorum) => ({
  number: 61,
  kind: 2,
  setup: 'servers',
  title: `a synchronous standby becomes unfit, with synchronous_standbys=${quorum}`,
  before: 'The unfit standby stayed synchronous, and was promoted.',
  play: async ({ cluster }) => {
    const region = await cluster({ mode: 'sync', nodes: three, parameters: { synchronous_standbys: quorum } });
    await region.must(0, ...quick('n2', 'n3'));
    for (const [unfit, fit] of [
      ['n2', 'n3'],
      ['n3', 'n2'],
    ] as const) {
      await region.does(
        attribute(unfit, 'cfpgsql-unfit', 'SETTINGS_UNFIT'),
        attribute(fit, 'cfpgsql-unfit', undefined),
      );
      const isReplaced = async (): Promise<boolean> => {
        await region.must(8, work('n1'), monitor('n1'));
        const sql = "select application_name as name from pg_stat_replication where sync_state <> 'async'";
        const awaited = (await region.ask<{ name: string }>('n1', sql)).map(({ name }) => name);
        return awaited.join() === fit && region.attribute(fit, 'score') === '100';
      };
      await waitUntil(`commits wait only for ${fit}`, isReplaced, 40);
      expect(region.attribute(unfit, 'score') === '-INFINITY', `${unfit} is still a candidate`);
    }
    return 'The fit standby takes its place.';
  },
}));
