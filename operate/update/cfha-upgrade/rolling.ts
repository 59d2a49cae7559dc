// cfha upgrade-cfha for a region: the standbys, and then the primary.
import { reviewFile } from '../../../bootstrap/engine/applied/review.ts';
import type { SideEffects } from '../../../bootstrap/engine/goal-loop.ts';
import { listNodeNames } from '../../../bootstrap/engine/requirements.ts';
import type { RegionContext } from '../../../bootstrap/context.ts';
import type { Facts } from '../../../bootstrap/look/facts.ts';
import {
  checkInstalledExecutables,
  tryNewExecutable,
} from '../../../bootstrap/hosts/executable/installed-executable.ts';
import { isServiceKey } from '../../../region/file/key-list.ts';
import type { Message } from '../../../region/messages.ts';
import { listGoals } from '../../../bootstrap/plan.ts';
import { listHandBuiltClusterFindings, listWrongAgentFindings } from '../../../bootstrap/preflight/findings/cluster.ts';
import type { BootstrapRunContext, ExitCode } from '../../../bootstrap/request.ts';
import { listNodesWithPrimaryLast, listUpgradeGoals, listUpgradeObstacles } from './goals.ts';
import { performUpgrade, type Rollout } from './rollout.ts';

export function upgradeRegion(run: BootstrapRunContext, surveyed: readonly Message[]): Promise<ExitCode> {
  const { context, sideEffects } = run;
  return performUpgrade(run, surveyed, {
    ...describeRegionRollout(context, sideEffects),
    hostNames: listNodeNames(context),
    collectFindings: async (facts) => {
      const { refusals } = await reviewFile(run, facts, isServiceKey);
      return refusals.length > 0 ? refusals : collectUpgradeFindings(run, facts);
    },
    listAllGoals: () => listGoals(context),
  });
}

export function describeRegionRollout(context: RegionContext, sideEffects: SideEffects): Rollout<Facts> {
  return {
    sideEffects,
    subject: 'region',
    seconds: calculateObservationSeconds(context),
    orderHosts: (facts) => listNodesWithPrimaryLast(context, facts),
    listHostGoals: (node) => listUpgradeGoals(context, node),
    listObstacles: (facts, first) => listUpgradeObstacles(context, facts, first),
  };
}

async function collectUpgradeFindings({ context, hosts }: BootstrapRunContext, facts: Facts): Promise<Message[]> {
  const foreign = [...listHandBuiltClusterFindings(context, facts), ...listWrongAgentFindings(context, facts)];
  if (foreign.length > 0) return foreign;
  const versions = await checkInstalledExecutables(context, hosts, facts);
  // The remaining checks are skipped if the new executable cannot read the attributes and files that the installed cfha
  // has written.
  if (versions.some(({ code }) => code === 'STATE_FORMAT_NEWER')) return versions;
  const because = listUpgradeObstacles(context, facts).join('; ');
  if (because !== '') return [...versions, { code: 'UPGRADE_UNHEALTHY', because }];
  const args = ['explain', context.spec.cluster.resources.postgresql, '--validate'];
  return [...versions, ...(await tryNewExecutable(context, hosts, { facts, args }))];
}

/**
 * Returns how many seconds the region is observed after a node's upgrade. Within this time Pacemaker runs a monitor
 * with the new agent, and records the result.
 */
function calculateObservationSeconds({ spec }: RegionContext): number {
  return Math.max(spec.agent.intervals.primary, spec.agent.intervals.standby) + 6;
}
