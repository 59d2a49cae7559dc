// The rules of `cfha upgrade-cfha`: the order of the nodes, the desired states (goals) of one node, and the problems
// that stop the command. The functions here have no side effects.
import { buildRegionHealthyGoal, findPrimary } from '../../../bootstrap/cluster/health-goals.ts';
import { listNodeNames } from '../../../bootstrap/engine/requirements.ts';
import { buildJobsInstalledGoal, buildMonitoringRunningGoals } from '../../../bootstrap/services/goals.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { sumFailCounts } from '../../../lib/pacemaker/cib/operations.ts';
import { readLastFailure } from '../../../lib/pacemaker/last-failure.ts';
import type { RegionContext } from '../../../bootstrap/context.ts';
import { monitoringUnits } from '../../../bootstrap/services/monitoring.ts';
import { findClusterFacts, getHostFacts, type Facts } from '../../../bootstrap/look/facts.ts';
import type { Goal } from '../../../bootstrap/engine/goal.ts';
import { buildExecutableInstalledGoal } from '../../../bootstrap/hosts/goals.ts';
import { listNodesWithOtherExecutable } from '../../../bootstrap/preflight/findings/executable.ts';
import { isSameNode } from '../../../lib/pacemaker/node-name.ts';

export function listNodesWithPrimaryLast(context: RegionContext, facts: Facts): string[] {
  const primary = findPrimary(context, facts);
  return listNodeNames(context).toSorted((a, b) => Number(a === primary) - Number(b === primary));
}

/**
 * Returns the desired states (goals) of one node after an upgrade: the new executable is installed, and cfha's services
 * run it. None of these goals touches PostgreSQL.
 */
export function listUpgradeGoals(context: RegionContext, node: string): Goal[] {
  const alone = {
    ...context,
    spec: { ...context.spec, nodes: context.spec.nodes.filter(({ name }) => name === node) },
  };
  return [
    buildExecutableInstalledGoal(alone),
    ...buildMonitoringRunningGoals(alone),
    buildJobsInstalledGoal(alone),
    buildNoOutdatedServiceGoal(context, node),
  ].map((goal) => ({
    ...goal,
    id: goal.id.replace('nodes/', `${node}/`),
    title: `${node}: ${goal.title.replace(' on all nodes', '')}`,
  }));
}

/**
 * The goal that no service still runs the replaced executable. This goal covers services that no other goal restarts,
 * such as a health endpoint installed by hand with `cfha serve --install`.
 */
function buildNoOutdatedServiceGoal(context: RegionContext, node: string): Goal {
  const listOutdated = (facts: Facts): readonly string[] => {
    const { units, outdatedServices = [] } = getHostFacts(facts, node);
    if (!listNodesWithOtherExecutable(context, facts).includes(node)) return outdatedServices;
    // The new executable is not installed yet, as with --plan. The result predicts the services that will need a
    // restart after the installation.
    return context.spec.monitoring === undefined
      ? monitoringUnits.filter((unit) => getOwn(units, unit)?.active === true)
      : [];
  };
  return {
    id: 'nodes/services',
    title: 'no service of cfha runs a replaced executable',
    lacks: (facts) => listOutdated(facts).map((unit) => `${node}: ${unit} runs another executable`),
    commands: (facts) =>
      listOutdated(facts).map((unit) => ({
        on: node,
        summary: `restart ${unit}`,
        run: ['systemctl', 'try-restart', unit],
      })),
  };
}

/**
 * Returns why the upgrade must not begin or continue. A fail count stops the upgrade, because it shows a failure even
 * after the region has recovered. So does a failure that the watcher has cleared since `first`. A node without a
 * recurring monitor stops it too. Pacemaker would not call the new resource agent there, so a failure of that agent
 * would stay hidden.
 */
export function listUpgradeObstacles(context: RegionContext, facts: Facts, first = facts): string[] {
  const cluster = findClusterFacts(facts);
  const members = Object.values(cluster?.status.nodes ?? {});
  const unlisted = members.filter(({ name }) => !listNodeNames(context).some((other) => isSameNode(name, other)));
  const failed = members.filter(
    ({ name, attributes }) =>
      sumFailCounts(attributes.reboot, context.spec.cluster.resources.postgresql) > 0 ||
      readLastFailureTime(facts, name) > readLastFailureTime(first, name),
  );
  return [
    ...unlisted.map(({ name }) => `${name}: the region file lacks this node of the cluster`),
    ...failed.map(({ name }) => `${name}: Pacemaker has recorded a failure of PostgreSQL`),
    ...listNodeNames(context)
      .filter((name) => cluster?.unmonitored?.some((other) => isSameNode(name, other)) === true)
      .map((name) => `${name}: Pacemaker does not monitor PostgreSQL`),
    ...buildRegionHealthyGoal(context).lacks(facts),
  ];
}

function readLastFailureTime(facts: Facts, name: string): number {
  const node = Object.values(findClusterFacts(facts)?.status.nodes ?? {}).find((one) => one.name === name);
  return readLastFailure(node?.attributes.reboot)?.at ?? 0;
}
