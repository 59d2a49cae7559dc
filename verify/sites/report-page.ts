// The title and the configuration section of the HTML report for a pair of sites.
import type { PairSpec } from '../../sites/config/schema.ts';
import { formatTable, type ReportPage } from '../report/html.ts';
import { escapeMarkup } from '../../lib/markup.ts';
import { pairDrills } from './drills.ts';
import type { PairFacts } from './observation.ts';

type CheckedPair = { readonly facts: PairFacts };

export function createPairPage({ facts }: CheckedPair, { first, second, failover, witnesses }: PairSpec): ReportPage {
  const sites = [facts.first, facts.second].map((site) =>
    'silent' in site
      ? [escapeMarkup(site.host), escapeMarkup(site.silent), '']
      : [site.host, site.answers['server'] ?? '', site.answers['cfha'] ?? ''].map(escapeMarkup),
  );
  const settings = [
    ['failover', `after ${String(failover.failures)} failed checks, one every ${String(failover.interval)} s`],
    ['witnesses', witnesses === undefined ? 'none' : witnesses.hosts.join(', ')],
  ].map((row) => row.map(escapeMarkup));
  return {
    title: `cfha sites verify: ${first.host} and ${second.host}`,
    drills: pairDrills,
    nodes: [first.host, second.host],
    configuration: [formatTable(sites, ['site', 'PostgreSQL', 'cfha']), formatTable(settings)].join('\n'),
  };
}
