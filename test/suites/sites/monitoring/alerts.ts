// The endpoints of both sites, as a real Prometheus and `cfha status --host` see them from the administrator's host.
import type { ChildProcess } from 'node:child_process';
import { listDashboardQueries } from '../../../harness/region/kinds/dashboard.ts';
import { startPrometheus } from '../../../harness/region/kinds/monitored.ts';
import { mirror } from '../../../harness/sites/mirror.ts';
import { built, sites, statusOf, untilStandby, type Pair, type SiteNode } from '../../../harness/sites/pair.ts';
import { backToFirst, operate } from '../../../harness/sites/tell.ts';
import { addressOf } from '../../../harness/testbed/layout.ts';
import { killProcessGroup } from '../../../harness/testbed/processes.ts';
import { expect, untilFits } from '../../../harness/waiting.ts';
import type { Case } from '../cases.ts';
import { whileStopped, whileWithoutLease, writeAdminFile } from './status.ts';

type Evaluate = Awaited<ReturnType<typeof startPrometheus>>;

async function withPrometheus(pair: Pair, work: (evaluate: Evaluate) => Promise<void>): Promise<void> {
  const children: ChildProcess[] = [];
  try {
    const evaluate = await startPrometheus({
      nodes: sites,
      file: (name, text) => writeAdminFile(pair, name, text),
      background: (argv) => void children.push(pair.testbed.start('admin', argv, { stdio: 'ignore', detached: true })),
      must: async (node, argv) => (await pair.on(node, argv)).stdout,
    });
    await work(evaluate);
  } finally {
    await Promise.all(children.map(killProcessGroup));
  }
}

const on = (node: SiteNode): string => `instance="${addressOf(node)}:8008"`;

/** Waits until each query has a result. */
async function untilResults(evaluate: Evaluate, queries: readonly string[]): Promise<void> {
  for (const query of queries)
    await untilFits(
      query,
      () => evaluate(query),
      (found) => found.length > 0,
    );
}

const fires = (alert: string, node?: SiteNode): string =>
  `ALERTS{alertname="${alert}",alertstate="firing"${node === undefined ? '' : `,${on(node)}`}}`;

function listSiteQueries(): readonly string[] {
  const queries = listDashboardQueries().filter((query) => /cfha_(site|gate)_/.test(query));
  expect(queries.length > 0, 'the dashboard has no query about the sites');
  return queries;
}

const untilNoAlert = (evaluate: Evaluate) =>
  untilFits(
    'no alert remains',
    () => evaluate('ALERTS'),
    (all) => all.length === 0,
  );

/** Waits for the metrics of a healthy pair with this primary, whose epoch `cfha status` supplies. */
async function untilPrimary(pair: Pair, evaluate: Evaluate, [primary, standby]: readonly [SiteNode, SiteNode]) {
  const epoch = (await statusOf(pair, primary))?.here.epoch ?? NaN;
  await untilResults(evaluate, [
    ...['cfha_gate_open', 'cfha_site_lease_held', 'cfha_region_writable'].map((name) => `${name}{${on(primary)}} == 1`),
    ...['cfha_gate_open', 'cfha_site_lease_held'].map((name) => `${name}{${on(standby)}} == 0`),
    `cfha_site_epoch{${on(primary)}} == ${epoch}`,
    `cfha_site_witness_epoch{${on(standby)}} == ${epoch}`,
    'sum(cfha_site_witness_answers) == 6',
    'sum(cfha_site_witnesses_needed) == 4',
    'sum(cfha_failover_ready) == 2',
    ...['cfha_standby_lag_bytes', 'cfha_loss_bytes'].map((name) => `${name}{${on(standby)}}`),
  ]);
}

const untilEndpointsReport = (pair: Pair, code: number, text: string) =>
  untilFits(
    `cfha status --host reports ${text}`,
    () => pair.on('admin', [built, 'status', '--json', '--host', ...sites]),
    (found) => found.code === code && found.stdout.includes(text),
  );

async function provokeStandbyAlerts(pair: Pair, evaluate: Evaluate): Promise<void> {
  await whileStopped(pair, ['db5', 'cfha-global-keeper'], () =>
    whileStopped(pair, ['db2', 'cfha-global-watch cfha-global-keeper'], async () => {
      await untilResults(evaluate, [
        ...['WatchStopped', 'VotersTooFew', 'WitnessSilent'].map((name) => fires(`CfhaProblem${name}`, 'db2')),
        `cfha_site_witness_answers{${on('db1')},witness="${addressOf('db5')}"} == 0`,
        `cfha_failover_ready{${on('db2')}} == 0`,
      ]);
      await untilEndpointsReport(pair, 3, '"WATCH_STOPPED"');
    }),
  );
}

async function provokePrimaryAlerts(pair: Pair, evaluate: Evaluate): Promise<void> {
  await whileStopped(pair, ['db2', 'cfha-site-status'], () =>
    whileWithoutLease(pair, () =>
      untilResults(evaluate, [
        fires('CfhaNotWritable'),
        fires('CfhaProblemGateClosed', 'db1'),
        `cfha_site_lease_held{${on('db1')}} == 0`,
        fires('CfhaProblemSiteStatusMissing', 'db2'),
      ]),
    ),
  );
}

/** The findings are those of the last `cfha sites prune` or `cfha sites archive`. */
async function provokeArchiveAlert(pair: Pair, evaluate: Evaluate): Promise<void> {
  await pair.sh('db2', `mv ${mirror} ${mirror}.away; systemctl start cfha-global-prune`);
  await untilResults(evaluate, [fires('CfhaProblemSiteArchive', 'db2')]);
  await pair.sh('db2', `mv ${mirror}.away ${mirror}; cfha sites archive`);
}

export const endpointCases: readonly Case[] = [
  {
    name: 'metrics and alerts of both sites in Prometheus',
    level: 'full',
    lossless: true,
    manualSteps: 'switchover twice',
    play: (pair) =>
      withPrometheus(pair, async (evaluate) => {
        await untilPrimary(pair, evaluate, ['db1', 'db2']);
        await untilResults(evaluate, listSiteQueries());
        await untilEndpointsReport(pair, 0, '"primary":"db1"');
        await provokeStandbyAlerts(pair, evaluate);
        await provokeArchiveAlert(pair, evaluate);
        await provokePrimaryAlerts(pair, evaluate);
        await untilPrimary(pair, evaluate, ['db1', 'db2']);
        pair.say(await operate(pair, 'db2', 'switchover --yes'));
        await untilStandby(pair, 'db1');
        await untilPrimary(pair, evaluate, ['db2', 'db1']);
        await untilResults(evaluate, [fires('CfhaProblemFailbackPending', 'db2')]);
        await backToFirst(pair);
        await untilNoAlert(evaluate);
      }),
  },
  {
    name: 'the recorder of a site is removed and installed with the endpoint',
    level: 'full',
    lossless: true,
    manualSteps: '',
    play: async (pair) => {
      await pair.sh('db2', 'cfha serve --uninstall');
      const left = await pair.sh(
        'db2',
        'ls /run/cfha-site-status; systemctl list-unit-files --no-legend "cfha-s*" || true',
      );
      expect(left.trim() === '', `left is ${left}`);
      pair.say(await pair.sh('db2', 'cfha serve --install --allow 10.0.0.0/8'));
      await untilEndpointsReport(pair, 0, '"primary":"db1"');
    },
  },
];
