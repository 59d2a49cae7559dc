import { describe, expect, it } from '@jest/globals';
import { alerts } from '../../../../status/serve/metrics/alerts.ts';
import { metrics } from '../../../../status/serve/metrics/declarations.ts';
import { formatMetrics } from '../../../../status/serve/metrics/text.ts';
import type { SiteRecord } from '../../../../lib/pair/site-record.ts';
import { statusProblems } from '../../../../meta/status/problems.ts';
import { findingWith, primaryState, regionRecord, siteSummary, standbyState } from './states.ts';

const record = { at: 0, region: { ...regionRecord, conditions: [{ name: 'one_primary', state: 'holds' } as const] } };
const seriesIn = (text: string): readonly string[] =>
  text.split('\n').filter((line) => line !== '' && !line.startsWith('#'));

describe('/metrics', () => {
  it('has the four answers as numbers', () => {
    const offline = { code: 'NODE_OFFLINE', says: 'no: db2 is not in the cluster', todo: 'start it' } as const;
    const failed = { ...regionRecord, problems: [offline], lossBytes: null, todo: 'start it' };
    expect(seriesIn(formatMetrics(findingWith(primaryState, { record })))).toEqual(
      expect.arrayContaining([
        'cfha_region_writable 1',
        'cfha_failover_ready 1',
        'cfha_loss_bytes 0',
        'cfha_action_needed 0',
      ]),
    );
    const text = formatMetrics(findingWith(primaryState, { record: { at: 0, region: failed } }));
    expect(seriesIn(text)).toEqual(
      expect.arrayContaining(['cfha_failover_ready 0', 'cfha_problem{code="NODE_OFFLINE"} 1', 'cfha_action_needed 1']),
    );
    expect(text).not.toContain('cfha_loss_bytes');
  });

  it('has a value for everything that a healthy region knows', () => {
    const all = [primaryState, standbyState].map((state) => formatMetrics(findingWith(state, { record }))).join('');
    const missing = Object.keys(metrics).filter((name) => !all.includes(`# TYPE ${name} `));
    // This region has no past, no problem, no feed, no backup and no certificate, and is no site.
    expect(
      missing.filter(
        (name) =>
          !/^cfha_(feed|backup|discarded|fencing_last|fence_proof|failover_last|rejoin|certificate|site)_|^cfha_node_problem$/.test(
            name,
          ),
      ),
    ).toEqual([]);
  });

  it('has no label whose value changes at a failover', () => {
    const labels = [primaryState, standbyState].flatMap((state) =>
      seriesIn(formatMetrics(findingWith(state, { record }))).flatMap((line) =>
        [...line.matchAll(/(\w+)="/g)].map(([, name]) => name),
      ),
    );
    expect([...new Set(labels)].toSorted()).toEqual([
      'code',
      'condition',
      'device',
      'member',
      'node',
      'slot',
      'version',
    ]);
  });

  it('escapes the names that a server reports', () => {
    const [standby] = primaryState.standbys;
    if (standby === undefined) throw new Error('the primary has a standby');
    const hostile = { ...primaryState, standbys: [{ ...standby, name: 'a"} 1\nb\\' }] };
    expect(seriesIn(formatMetrics(findingWith(hostile)))).toContain(
      'cfha_member_lag_bytes{member="a\\"} 1\\nb\\\\"} 64',
    );
  });
});

describe('/metrics of a site', () => {
  const ofSite = (siteRecord: SiteRecord) => seriesIn(formatMetrics(findingWith(primaryState, { siteRecord })));

  it('has the four answers, the lease, the epochs and the witnesses', () => {
    expect(ofSite({ at: 0, site: siteSummary })).toEqual(
      expect.arrayContaining([
        'cfha_region_writable 1',
        'cfha_failover_ready 1',
        'cfha_loss_bytes 48',
        'cfha_action_needed 0',
        'cfha_site_lease_held 1',
        'cfha_site_epoch 4',
        'cfha_site_witness_epoch 4',
        'cfha_site_witnesses_needed 1',
        'cfha_site_witness_answers{witness="10.0.0.13"} 1',
        'cfha_site_problem{code="WATCH_STOPPED"} 0',
      ]),
    );
  });

  it('has no series for what the site does not know', () => {
    const series = ofSite({ at: 0, site: { ...siteSummary, writable: null, voters: null } });
    expect(series.filter((line) => /^cfha_(region_writable|cluster|site_lease|site_witness)/.test(line))).toEqual([]);
  });

  it('has only the missing status if the record is outdated', () => {
    const series = ofSite({ at: 0, problem: 'no status for 21 s' });
    expect(series.filter((line) => /^cfha_(site|failover)_/.test(line))).toEqual([
      'cfha_site_problem{code="SITE_STATUS_MISSING"} 1',
    ]);
  });
});

describe('the alerts', () => {
  it('use only metrics that exist', () => {
    const used = Object.values(alerts).flatMap(({ when }) => when.match(/cfha_\w+/g) ?? []);
    expect(used.filter((name) => !Object.hasOwn(metrics, name))).toEqual([]);
  });

  it('have one for each problem of cfha status', () => {
    const missing = Object.keys(statusProblems).filter(
      (code) => !Object.values(alerts).some(({ when }) => when.includes(`"${code}"`)),
    );
    expect(missing).toEqual([]);
  });
});
