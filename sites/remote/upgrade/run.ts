// cfha upgrade-cfha for a pair: the standby, the primary, and then each witness.
import {
  checkInstalledExecutables,
  tryNewExecutable,
} from '../../../bootstrap/hosts/executable/installed-executable.ts';
import type { ExitCode } from '../../../bootstrap/request.ts';
import type { Message } from '../../../region/messages.ts';
import { performUpgrade } from '../../../operate/update/cfha-upgrade/rollout.ts';
import { mergeSiteAndWitnessFacts, type PairFacts } from '../../bootstrap/facts.ts';
import { listPairFindings } from '../../bootstrap/findings.ts';
import { listPairGoals } from '../../bootstrap/plan.ts';
import type { PairRun } from '../../bootstrap/run.ts';
import { findServingSite, listProtectionGaps, listRoleGaps } from '../protection.ts';
import { listHostUpgradeGoals, listHostsInUpgradeOrder, listReportedSites } from './goals.ts';

/** A watch that fails at its start, and a lease that it does not renew, show within this time. */
const observationSeconds = 8;

export function upgradePair(run: PairRun, surveyed: readonly Message[]): Promise<ExitCode> {
  const { context, sideEffects } = run;
  return performUpgrade(run, surveyed, {
    sideEffects,
    hostNames: Object.keys(context.installations),
    subject: 'pair',
    seconds: observationSeconds,
    orderHosts: listHostsInUpgradeOrder,
    listHostGoals: (host, first) => listHostUpgradeGoals(context, first, host),
    listObstacles: listPairObstacles,
    collectFindings: (facts) => collectUpgradeFindings(run, facts),
    listAllGoals: () => listPairGoals(context),
  });
}

function listPairObstacles(facts: PairFacts, first: PairFacts): readonly string[] {
  const sites = listReportedSites(facts);
  const standby = sites.find(({ host }) => host !== findServingSite(listReportedSites(first)));
  const stopped = sites
    .filter(({ status }) => status?.watch === 'stopped')
    .map(({ host }) => `${host}: the watch does not run`);
  return [...new Set([...listRoleGaps(sites), ...listRoleGaps(sites, standby?.host), ...stopped])];
}

async function collectUpgradeFindings({ context, hosts }: PairRun, facts: PairFacts): Promise<readonly Message[]> {
  const foreign = listPairFindings(context, facts).filter(({ code }) => code !== 'PAIR_PASSWORD');
  if (foreign.length > 0) return foreign;
  const versions = await checkInstalledExecutables(context, hosts, mergeSiteAndWitnessFacts(facts));
  if (versions.some(({ code }) => code === 'STATE_FORMAT_NEWER')) return versions;
  const because = listProtectionGaps(listReportedSites(facts)).join('; ');
  if (because !== '') return [...versions, { code: 'UPGRADE_UNHEALTHY', because }];
  return [
    ...versions,
    ...(await tryNewExecutable(context, hosts, { facts, args: ['sites', 'install', '--plan'] })),
    ...(await tryNewExecutable(context, hosts, { facts: { hosts: facts.witnesses }, args: ['--version'] })),
  ];
}
