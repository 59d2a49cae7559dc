// The steps of a pair's rolling update: each witness, the standby, a switchover, and the former primary.
import { OperationalError, type Argv } from '../../../lib/host/processes/exec.ts';
import { lagLimits } from '../../../lib/postgres/lag-limits.ts';
import { formatSize } from '../../../lib/units/size.ts';
import { createStep, type Procedure, type Step } from '../../../operate/update/procedure.ts';
import {
  asPostgresArgv,
  clientArgv,
  listNodes,
  runOn,
  waitForState,
  type ProcedureHosts,
} from '../../../operate/update/region.ts';
import { listHostUpdateSteps, type RollingOptions } from '../../../operate/update/rolling.ts';
import type { PairSpec } from '../../config/schema.ts';
import { lockFile, remoteCommand } from '../../paths.ts';
import type { SiteReport } from '../../status/judge/site-view.ts';
import { querySiteStatus } from '../../status/site-access.ts';
import { findServingSite, listProtectionGaps } from '../protection.ts';

/** `spec.nodes` has the two sites. `config`: their global.yaml. `witnesses`: those to update. */
export type ConnectedPair = ProcedureHosts & Readonly<{ config: PairSpec; witnesses: readonly string[] }>;

export const queryBothSites = (pair: ProcedureHosts): Promise<readonly SiteReport[]> =>
  Promise.all(listNodes(pair).map((host) => querySiteStatus(pair.hosts, host)));

export function listPairUpdateSteps(
  pair: ConnectedPair,
  { primary, successor }: Procedure,
  options: RollingOptions,
): readonly Step[] {
  // A run may continue hours later, so each step that takes a host away first looks at the others.
  const guard = (host: string, steps: readonly Step[]) =>
    steps.map((step) => ({ ...step, run: () => expectProtection(pair, host).then(step.run) }));
  const updateWitness = (node: string): readonly Step[] => {
    const steps = guard(node, listHostUpdateSteps(pair, { ...options, node }));
    const wait = createStep(`unstandby:${node}`, `wait until the witness ${node} votes`, () => awaitProtection(pair));
    return steps.length === 0 ? [] : [...steps, wait];
  };
  const updateSite = (node: string): readonly Step[] => [
    ...guard(node, [
      createStep(`standby:${node}`, `stop PostgreSQL on ${node}`, () => controlServer(pair, node, 'stop')),
      ...listHostUpdateSteps(pair, { ...options, node }),
    ]),
    createStep(`unstandby:${node}`, `start ${node}, and wait until it streams`, () => startStandby(pair, node)),
  ];
  const switchOver = (to: string) =>
    createStep(`switchover:${to}`, `switch over to ${to}: clients wait a few seconds`, () => makePrimary(pair, to));
  return [
    ...pair.witnesses.flatMap(updateWitness),
    ...updateSite(successor),
    switchOver(successor),
    ...updateSite(primary),
    ...(options.switchBack === true ? [switchOver(primary)] : []),
  ];
}

/** Throws unless the pair can do without `except`. A second look excuses a witness that has missed one request. */
export async function expectProtection(pair: ProcedureHosts, except?: string): Promise<void> {
  const look = async () => listProtectionGaps(await queryBothSites(pair), except);
  const gaps = (await look()).length === 0 ? [] : await look();
  if (gaps.length > 0)
    throw new OperationalError(`the pair cannot do without ${except ?? 'a host'}: ${gaps.join('; ')}. See cfha status`);
}

function awaitProtection(pair: ConnectedPair): Promise<void> {
  return waitForState(pair, 'the standby streams and has caught up, and all voters answer', async () => {
    const sites = await queryBothSites(pair);
    const [gap] = listProtectionGaps(sites);
    const lag = Math.max(...sites.map((one) => ('status' in one ? Number(one.status.lag?.bytes ?? 0) : 0)));
    return gap ?? (lag <= lagLimits.siteSwitchover || `the standby is ${formatSize(lag)} behind`);
  });
}

/** Takes the site's lock, so that it never starts a server on which a rejoin works. */
const controlServer = (pair: ConnectedPair, node: string, verb: 'start' | 'stop') =>
  runOn(pair, node, [
    'flock',
    '--verbose',
    '--close',
    '--wait',
    '600',
    lockFile,
    'systemctl',
    verb,
    `${pair.config.postgres.service}.service`,
  ]);

/** Runs no rejoin: if the roles have changed since the plan, the administrator has not agreed to its loss. */
async function startStandby(pair: ConnectedPair, node: string): Promise<void> {
  const { data, programs: bindir, user } = pair.config.postgres;
  const runAsUser = (argv: Argv) => runOn(pair, node, asPostgresArgv(argv, user));
  await waitForState(pair, `the services of the pair run on ${node}`, async () => {
    const site = await querySiteStatus(pair.hosts, node);
    return 'status' in site && site.status.guard !== 'stopped';
  });
  if ((await runAsUser(['find', `${data}/`, '-maxdepth', '1', '-name', 'standby.signal'])) === '')
    throw new OperationalError(`${node} is no standby any more. See cfha status`);
  await controlServer(pair, node, 'start');
  await awaitProtection(pair);
  const version = await runAsUser(clientArgv({ data, bindir }, 'psql', '-XAtc', 'show server_version', 'postgres'));
  pair.report(`  ${node} runs PostgreSQL ${version}`);
}

async function makePrimary(pair: ConnectedPair, node: string): Promise<void> {
  if (findServingSite(await queryBothSites(pair)) !== node)
    await runOn(pair, node, [...remoteCommand, 'switchover', '--yes']);
  await awaitProtection(pair);
}
