// Declares the metrics that only a site of a pair has. Pure.
import { listRecordedProblems, selectSite, type SiteSummary } from '../../lib/pair/site-record.ts';
import { siteProblems } from '../../meta/status/site-problems.ts';
import { createSample, listSamples, type MetricDeclaration } from './samples.ts';

/**
 * Returns a `read` function for a value of the status that cfha-site-status.service saves. The metric has no sample if
 * that status is missing or outdated.
 */
const createSiteReader =
  (read: (site: SiteSummary) => number | boolean | undefined): MetricDeclaration['read'] =>
  ({ siteRecord }) => {
    const site = selectSite(siteRecord);
    return createSample(site && read(site));
  };

export const siteMetrics = {
  cfha_site_problem: {
    type: 'gauge',
    help: '1 if this site of a pair has found the problem with this code',
    label: 'code',
    read: ({ siteRecord }) => {
      if (siteRecord === undefined) return [];
      const found: readonly string[] = listRecordedProblems(siteRecord, '').map(({ code }) => code);
      // If the saved status is missing or outdated, only SITE_STATUS_MISSING gets a sample. A 0 for the other codes
      // would wrongly report those problems as absent.
      const known = 'site' in siteRecord ? Object.keys(siteProblems) : found;
      return listSamples(known, 'code', (code) => [code, found.includes(code)]);
    },
  },
  cfha_site_lease_held: {
    type: 'gauge',
    help: '1 if this site holds the lease, which is the right to accept clients; no series without witnesses',
    read: createSiteReader(({ voters }) => voters?.holdsLease),
  },
  cfha_site_epoch: {
    type: 'gauge',
    help: 'The last epoch in which this site was the primary; the epoch rises each time the other site takes over',
    read: createSiteReader(({ epoch }) => epoch),
  },
  cfha_site_witness_epoch: {
    type: 'gauge',
    help: 'The highest epoch (see cfha_site_epoch) that a witness reports to this site; 0 if no witness answers',
    read: createSiteReader(({ voters }) => voters?.epoch),
  },
  cfha_site_witness_answers: {
    type: 'gauge',
    help: '1 if the witness with this address answers this site',
    label: 'witness',
    read: ({ siteRecord }) =>
      listSamples(selectSite(siteRecord)?.voters?.witnesses, 'witness', ({ address, answers }) => [address, answers]),
  },
  cfha_site_witnesses_needed: {
    type: 'gauge',
    help: 'Number of witnesses whose votes a site needs to become the primary',
    read: createSiteReader(({ voters }) => voters?.needed),
  },
} as const satisfies Record<string, MetricDeclaration>;
