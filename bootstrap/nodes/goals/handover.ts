// The goals with which a running node hands its duties to the nodes that stay, so that clients do not notice its stop.
import { getOwn } from '../../../lib/own-property.ts';
import { formatNodeSlotName, isSameNode } from '../../../lib/pacemaker/node-name.ts';
import { formatReaders, parseReaders, readersAttribute } from '../../../lib/pacemaker/node-roles.ts';
import { isSynchronousStatus } from '../../../meta/attributes.ts';
import { executablePath } from '../../../region/inventory/paths.ts';
import { findPrimary } from '../../cluster/health-goals.ts';
import { lackUnless } from '../../engine/requirements.ts';
import { findClusterFacts, getHostFacts, findPostgresResource, type Facts } from '../../look/facts.ts';
import type { Goal } from '../../engine/goal.ts';
import { buildJobsInstalledGoal, buildMonitoringRunningGoals } from '../../services/goals.ts';
import { buildExecutableInstalledGoal } from '../../hosts/goals.ts';
import { buildRolesGoal } from './configuration.ts';
import { buildStreamingGoal, readDataStatus, selectNodes, uninterruptedArgv, type StepContext } from './step.ts';

export function listHandoverGoals(step: StepContext): Goal[] {
  const wanted = step.change.wanted.nodes.map(({ name }) => name);
  const staying = selectNodes(step.others, wanted);
  const successors = staying.spec.nodes.filter(({ role }) => role !== 'reader').map(({ name }) => name);
  return [
    buildExecutableInstalledGoal(step.others),
    buildRolesGoal(step, successors),
    buildStreamingGoal(staying, successors),
    ...buildMonitoringRunningGoals(staying),
    buildJobsInstalledGoal(staying),
    buildStandbyGoal(step, successors),
    buildAsynchronousGoal(step),
  ];
}

function buildStandbyGoal({ node, all }: StepContext, successors: readonly string[]): Goal {
  return {
    id: 'switchover',
    title: `another node than ${node} is the primary`,
    withinSeconds: 180,
    effects: () => [`the primary moves away from ${node}: clients are disconnected, and wait some seconds`],
    lacks: (facts) => {
      const primary = findPrimary(all, facts);
      return primary === undefined ? ['there is no primary'] : lackUnless(primary !== node, `${node} is the primary`);
    },
    commands: (facts) => {
      const to = successors.find((name) => isSynchronousStatus(readDataStatus(all, facts, name))) ?? successors[0];
      if (to === undefined || findPrimary(all, facts) !== node) return [];
      const run = uninterruptedArgv(executablePath, 'switchover', '--to', to, '--yes');
      return [{ on: node, summary: `switch over to ${to}`, run }];
    },
  };
}

/** Returns the name that the agent gives the slot of the node; undefined in a region without slots. */
export function findSlotName({ node, all, change }: StepContext): string | undefined {
  const resource = getOwn(change.region.configuration.resources, all.spec.cluster.resources.postgresql);
  const prefix = resource?.attributes['replication_slot_name'] ?? '';
  return prefix === '' ? undefined : formatNodeSlotName(prefix, node);
}

/** Whether commits or logical replication may wait for the node. */
export function mayBeAwaited(step: StepContext, facts: Facts): boolean {
  const primary = findPrimary(step.all, facts);
  const awaited = primary === undefined ? undefined : getHostFacts(facts, primary).replicationUse?.awaited;
  return awaited?.some((name) => isSameNode(name, step.node) || name === findSlotName(step)) ?? true;
}

/** As a reader, the node leaves the synchronous standbys while it still confirms commits. */
function buildAsynchronousGoal(step: StepContext): Goal {
  const { node, on, all } = step;
  const resource = all.spec.cluster.resources.postgresql;
  const findReaders = (facts: Facts) => parseReaders(findPostgresResource(all.spec, facts)?.meta);
  return {
    id: 'asynchronous',
    title: `no commit waits for ${node}`,
    withinSeconds: 180,
    lacks: (facts) =>
      lackUnless(
        findReaders(facts).has(node.toLowerCase()) && !mayBeAwaited(step, facts),
        `${node} may be a synchronous standby`,
      ),
    commands: (facts) => {
      if (findClusterFacts(facts) === undefined) return [];
      const readers = formatReaders(new Map([[node.toLowerCase(), { delaySeconds: 0 }], ...findReaders(facts)]));
      // Without --force, crm_resource would set the attribute on the clone.
      const setting = [`--set-parameter=${readersAttribute}`, `--parameter-value=${readers}`];
      const run = ['crm_resource', `--resource=${resource}`, '--meta', '--force', ...setting] as const;
      return [{ on, summary: `make ${node} a reader`, run }];
    },
  };
}
