// The alerts, evaluated by Prometheus' own promtool: each fires in its state and no other does, and none fires in a
// healthy region.
// https://prometheus.io/docs/prometheus/latest/configuration/unit_testing_rules/
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import type { HealthCheckResult } from '../../../status/serve/answer.ts';
import { alerts } from '../../../status/serve/metrics/alerts.ts';
import { formatMetrics } from '../../../status/serve/metrics/text.ts';
import type { RegionRecord } from '../../../lib/pacemaker/status-record.ts';
import { siteProblems, type SiteProblemCode } from '../../../meta/status/site-problems.ts';
import { statusProblems } from '../../../meta/status/problems.ts';
import type { Site } from '../../harness/health/site.ts';
import type { Case } from '../../harness/suite/case.ts';
import { findingWith, primaryState, regionRecord, siteSummary, standbyState } from '../../unit/status/serve/states.ts';

const rules = join(import.meta.dirname, '../../../docs/monitoring/cfha.rules.yaml');

/** What the endpoints of db1 and db2 have found; undefined if one does not answer. */
type Findings = readonly [db1: HealthCheckResult | undefined, db2: HealthCheckResult | undefined];

const inRegion = (more: Partial<RegionRecord> = {}) => ({ record: { at: 0, region: { ...regionRecord, ...more } } });
const db1 = findingWith(primaryState, inRegion());
const db2 = findingWith(standbyState, inRegion());
const absent = { state: undefined, failure: { code: 'NOT_RUNNING', says: 'no server answers' } } as const;
const [slot] = primaryState.slots;
if (slot === undefined) throw new Error('the primary has a slot');

function onPairWith(...codes: readonly SiteProblemCode[]): Findings {
  const problems = codes.map((code) => ({ code, node: 'db2', says: 'it is so', todo: 'repair it' }));
  return [
    findingWith(primaryState, { siteRecord: { at: 0, site: siteSummary } }),
    findingWith(standbyState, { gateOpen: false, siteRecord: { at: 0, site: { ...siteSummary, problems } } }),
  ];
}

const withBroken = (name: string): Findings => [
  { ...db1, ...inRegion({ conditions: [{ name, state: 'broken' }] }) },
  db2,
];

const failover = { event: 'failover', at: new Date(1000).toISOString(), lost_bytes: null, phases: [] };
const loss = '7 commits that only db2 had; the WAL is in /kept on db2';

const states: Readonly<Record<string, Findings>> = {
  CfhaNotWritable: [{ ...db1, written: false }, db2],
  CfhaTwoPrimaries: [db1, db1],
  CfhaEndpointSilent: [db1, undefined],
  CfhaRegionSilent: [undefined, undefined],
  CfhaFailover: [{ ...db1, record: { ...inRegion().record, events: [failover] } }, db2],
  CfhaCommitsDiscarded: [{ ...db1, ...inRegion({ status: { discarded: [{ commits: 7, says: loss }] } }) }, db2],
  CfhaServerSilent: [db1, { ...db2, ...absent }],
  CfhaClusterSilent: [db1, { ...db2, record: { at: 0, problem: 'the cluster does not answer' } }],
  CfhaStandbyLagging: [db1, { ...db2, state: { ...standbyState, lagBytes: 300 * 1024 ** 2 } }],
  CfhaStandbyNotStreaming: [db1, { ...db2, state: { ...standbyState, lagBytes: undefined } }],
  CfhaSlotLost: [{ ...db1, state: { ...primaryState, slots: [{ ...slot, lost: true }] } }, db2],
  CfhaSlotNearlyLost: [{ ...db1, state: { ...primaryState, slots: [{ ...slot, safeBytes: 1024 }] } }, db2],
  CfhaArchiveFailing: [
    { ...db1, state: { ...primaryState, archive: { archived: 1, failed: 9, archivedAt: 10, failedAt: 20 } } },
    db2,
  ],
  CfhaFeedStopped: [{ ...db1, state: { ...primaryState, slots: [{ ...slot, active: false, backlogBytes: 8 }] } }, db2],
  CfhaFeedRepairStopped: [{ ...db1, ...inRegion({ feedService: 'stopped' }) }, db2],
  CfhaFeedRepairFailing: [{ ...db1, ...inRegion({ feedService: 'failing' }) }, db2],
  CfhaBackupOld: [
    { ...db1, ...inRegion({ backups: [{ job: 'backup', succeeded_at: -2 * 86_400, failed: false }] }) },
    db2,
  ],
  CfhaBackupDamaged: [{ ...db1, ...inRegion({ backups: [{ job: 'check', succeeded_at: 0, failed: true }] }) }, db2],
  CfhaRestoreUnproven: [{ ...db1, ...inRegion({ backups: [{ job: 'proof', succeeded_at: 0, failed: true }] }) }, db2],
  CfhaDiskNearlyFull: [{ ...db1, ...inRegion({ disksNearlyFull: 1 }) }, db2],
  CfhaSettingsDrift: [{ ...db1, ...inRegion({ drift: 1 }) }, db2],
  CfhaCommitsUnprotected: withBroken('commits_protected'),
  CfhaWraparoundNear: withBroken('transaction_ids_last'),
  CfhaSequenceEnds: withBroken('sequences_last'),
  CfhaTableSkipped: withBroken('no_table_skipped'),
  CfhaPasswordExpires: withBroken('passwords_last'),
  // The time of these evaluations starts at 1970.
  CfhaCertificateExpires: [{ ...db1, ...inRegion({ certificateExpiry: 29 * 86_400 }) }, db2],
  ...Object.fromEntries(
    Object.keys(siteProblems).map((code) => [findAlertOf(code), onPairWith(code as SiteProblemCode)]),
  ),
  ...Object.fromEntries(
    Object.keys(statusProblems).map((code): [string, Findings] => {
      const region = inRegion({ problems: [{ code, says: 'no: it is so', todo: 'repair it' }] });
      return [
        findAlertOf(code),
        [
          { ...db1, ...region },
          { ...db2, ...region },
        ],
      ];
    }),
  ),
};

function findAlertOf(code: string): string {
  return Object.entries(alerts).find(([, { when }]) => when.includes(`"${code}"`))?.[0] ?? `no alert for ${code}`;
}

type Series = Readonly<{ series: string; values: string }>;

const used = readFileSync(rules, 'utf8').match(/cfha_\w+/g) ?? ([] as string[]);

/** The series that Prometheus has after it scrapes these endpoints, of the metrics that alerts use. */
function listSeries(findings: Findings): readonly Series[] {
  return findings.flatMap((finding, n) => {
    const labels = `job="cfha",region="region1",instance="db${n + 1}:8008"`;
    const up = { series: `up{${labels}}`, values: `${finding === undefined ? 0 : 1}x100` };
    const lines = finding === undefined ? [] : formatMetrics(finding).split('\n');
    const series = lines.flatMap((line) => {
      const [, name, own, value] = /^([a-z_]+)(?:\{(.*)\})? (\S+)$/.exec(line) ?? [];
      return name === undefined || !used.includes(name)
        ? []
        : [{ series: `${name}{${labels}${own === undefined ? '' : `,${own}`}}`, values: `${value ?? ''}x100` }];
    });
    return [up, ...series];
  });
}

const firing = 'count by (alertname) (ALERTS{alertstate="firing"})';

type RuleTest = Readonly<{
  name: string;
  interval: string;
  input_series: readonly Series[];
  promql_expr_test: readonly object[];
}>;

/** Alerts with a long duration are evaluated each minute, the others every five seconds. */
const selectInterval = (seconds: number): 60 | 5 => (seconds >= 300 ? 60 : 5);

/** The alert fires three evaluations after its duration, and not two before. */
function buildTest(name: string, findings: Findings): RuleTest {
  const seconds = alerts[name]?.seconds ?? 0;
  const interval = selectInterval(seconds);
  const besides = name === 'CfhaRegionSilent' ? [{ labels: '{alertname="CfhaEndpointSilent"}', value: 2 }] : [];
  const exp_samples = [{ labels: `{alertname="${name}"}`, value: 1 }, ...besides];
  const early = seconds < 15 ? [] : [{ expr: firing, eval_time: `${seconds - 2 * interval}s`, exp_samples: [] }];
  return {
    name,
    interval: `${interval}s`,
    input_series: listSeries(findings),
    promql_expr_test: [...early, { expr: firing, eval_time: `${seconds + 3 * interval}s`, exp_samples }],
  };
}

type RuleFile = { groups: { rules: { alert: string; labels: object; annotations: object }[] }[] };

function buildSummaryTest(name: string, findings: Findings, [labels, summary]: readonly [object, string]) {
  const rule = (parse(readFileSync(rules, 'utf8')) as RuleFile).groups[0]?.rules.find(({ alert }) => alert === name);
  const exp_labels = { region: 'region1', ...rule?.labels, ...labels };
  const exp_alerts = [{ exp_labels, exp_annotations: { ...rule?.annotations, summary } }];
  return {
    name: `the summary of ${name}`,
    interval: '5s',
    input_series: listSeries(findings),
    alert_rule_test: [{ alertname: name, eval_time: '200s', exp_alerts }],
  };
}

function listSummaryTests() {
  const offline = inRegion({ problems: [{ code: 'NODE_OFFLINE', node: 'db2', says: 'no', todo: 'start it' }] });
  const ofEndpoint = { job: 'cfha', instance: 'db1:8008' };
  return [
    buildSummaryTest(
      'CfhaProblemNodeOffline',
      [{ ...db1, ...offline }, undefined],
      [{}, `region1 db2: ${statusProblems.NODE_OFFLINE.text}`],
    ),
    buildSummaryTest(
      'CfhaServerSilent',
      [{ ...db1, ...absent }, db2],
      [ofEndpoint, 'region1 db1 db1:8008: PostgreSQL does not answer'],
    ),
    buildSummaryTest('CfhaCommitsDiscarded', states['CfhaCommitsDiscarded'] ?? [db1, db2], [
      { loss },
      `region1: a failover has discarded commits: ${loss}`,
    ]),
  ];
}

export const alerting: Case<Site> = {
  name: 'each alert fires in its state and no other does; none fires in an hour of health',
  level: 'full',
  play: ({ root }) => {
    const missing = Object.keys(alerts).filter((name) => !Object.hasOwn(states, name));
    const healthy = {
      name: 'health',
      interval: '60s',
      input_series: listSeries([db1, db2]),
      promql_expr_test: [{ expr: firing, eval_time: '3700s', exp_samples: [] }],
    };
    const ofPair = [
      { ...healthy, input_series: listSeries(onPairWith()) },
      buildTest('CfhaNotWritable', [{ ...db1, gateOpen: false }, db2]),
    ];
    const tests = [
      healthy,
      ...ofPair,
      ...listSummaryTests(),
      ...Object.entries(states).map(([name, findings]) => buildTest(name, findings)),
    ];
    const evaluate = (interval: '5s' | '60s') => {
      const file = join(root, `alerts-${interval}.json`);
      const some = tests.filter((one) => one.interval === interval);
      writeFileSync(file, JSON.stringify({ rule_files: [rules], evaluation_interval: interval, tests: some }));
      return spawnSync('promtool', ['test', 'rules', file], { encoding: 'utf8' });
    };
    const metrics = spawnSync('promtool', ['check', 'metrics'], { input: formatMetrics(db1), encoding: 'utf8' });
    const found = [
      spawnSync('promtool', ['check', 'rules', rules], { encoding: 'utf8' }),
      metrics,
      evaluate('5s'),
      evaluate('60s'),
    ];
    return Promise.resolve([
      ...missing.map((name) => `no state provokes ${name}`),
      ...found.flatMap(({ status, stdout, stderr }) => (status === 0 ? [] : [`${stdout}${stderr}`.slice(0, 4000)])),
    ]);
  },
};
