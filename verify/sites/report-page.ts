// The title and the configuration section of the HTML report for a pair of sites.
import type { PairSpec } from '../../sites/config/schema.ts';
import { formatTable, type ReportPage } from '../report/html.ts';
import { escapeMarkup } from '../../lib/markup.ts';
import { pairDrills } from './drills.ts';
import type { InspectedSite } from '../../sites/status/judge/inspection.ts';

type CheckedPair = { readonly sites: readonly InspectedSite[] };

export function createPairPage({ sites }: CheckedPair, { first, second, failover, witnesses }: PairSpec): ReportPage {
  const versions = sites.map((site) =>
    'silent' in site
      ? [escapeMarkup(site.host), escapeMarkup(site.silent), '']
      : [site.host, site.setup.server ?? '', site.setup.cfha].map(escapeMarkup),
  );
  const settings = [
    ['failover', `after ${String(failover.failures)} failed checks, one every ${String(failover.interval)} s`],
    ['witnesses', witnesses === undefined ? 'none' : witnesses.hosts.join(', ')],
  ].map((row) => row.map(escapeMarkup));
  return {
    title: `cfha verify: ${first.host} and ${second.host}`,
    drills: pairDrills,
    nodes: [first.host, second.host],
    configuration: [formatTable(versions, ['site', 'PostgreSQL', 'cfha']), formatTable(settings)].join('\n'),
  };
}
