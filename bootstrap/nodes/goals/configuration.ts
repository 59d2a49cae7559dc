// Keeps Pacemaker's configuration in step while the nodes change: each member has its role, and can be fenced by every
// other.
import type { Configuration } from '../../../lib/pacemaker/cib/configuration.ts';
import { findMachine } from '../../../lib/pacemaker/fencing/device.ts';
import { isVirtualIp } from '../../../lib/pacemaker/layout/region-vips.ts';
import {
  listFencingLevels,
  listFenceDevices,
  fencePasswordPath,
  fencePasswordScriptPath,
} from '../../../region/inventory/fence-devices.ts';
import { findCibDifferences, findDeadtimeDifferences } from '../../cluster/cib/configuration-differences.ts';
import type { CibDifference } from '../../cluster/cib/difference.ts';
import { findFencingLevelDifferences } from '../../cluster/cib/fence-differences.ts';
import { listCibUpdateCommands, getDesiredConfiguration } from '../../cluster/cib/goals.ts';
import { findNodeRoleDifferences } from '../../cluster/cib/role-differences.ts';
import type { Goal, Command } from '../../engine/goal.ts';
import { listNodeNames } from '../../engine/requirements.ts';
import { findClusterFacts, type Facts } from '../../look/facts.ts';
import { copyClusterFileCommand } from './replacement.ts';
import { selectNodes, type StepContext } from './step.ts';

function requireConfiguration(
  { all }: StepContext,
  compare: (found: Configuration, facts: Facts) => CibDifference[],
): Omit<Goal, 'id' | 'title'> {
  const find = (facts: Facts): CibDifference[] | undefined => {
    const cluster = findClusterFacts(facts);
    return cluster && compare(cluster.configuration, facts);
  };
  return {
    withinSeconds: 30,
    lacks: (facts) => find(facts)?.flatMap(({ descriptions }) => descriptions) ?? ['Pacemaker does not answer'],
    commands: (facts) => listCibUpdateCommands(all, find(facts) ?? []),
  };
}

export function buildFenceableGoal(step: StepContext): Goal {
  return {
    id: 'configured',
    title: `Pacemaker knows how to fence ${step.node}`,
    ...requireConfiguration(step, (found, facts) => {
      const desired = getDesiredConfiguration(step.all, facts);
      // A virtual IP follows later, once the certificates of all nodes have its address.
      const withoutVips = {
        resources: desired.resources.filter((one) => !isVirtualIp(one)),
        locations: [],
        constraints: [],
      };
      const wanted = { ...desired, ...withoutVips, clone: { ...desired.clone, meta: {} }, preference: {}, levels: [] };
      return [
        ...findCibDifferences(wanted, found).filter(({ restarts }) => restarts === undefined),
        ...findDeadtimeDifferences(step.all.spec, found),
      ];
    }),
  };
}

/** pcs accepts a level only for a node of the cluster. */
export function buildFencingLevelsGoal(step: StepContext): Goal {
  const levels = listFencingLevels(step.change.wanted).filter(({ target }) => target === step.node);
  return {
    id: 'levels',
    title: `${step.node} has its fencing levels`,
    ...requireConfiguration(step, (found) => levels.flatMap((level) => findFencingLevelDifferences(level, found))),
  };
}

/** Returns the devices that can fence one of these nodes, and that the region file no longer has. */
function listFormerDevices({ all, change }: StepContext, nodes: readonly string[]): string[] {
  const wanted = listFenceDevices(change.wanted).map(({ name }) => name);
  const pacemaker = all.layout.pacemakerVersion;
  return Object.entries(change.region.configuration.resources)
    .filter(
      ([id, device]) =>
        device?.agent.startsWith('stonith:') === true &&
        !wanted.includes(id) &&
        nodes.some((node) => findMachine({ ...device, pacemaker }, node) !== undefined),
    )
    .map(([id]) => id);
}

/**
 * A new node must be able to fence a node that has yet to leave. The region file no longer has that device's password.
 */
export function listFencePasswordCopies(step: StepContext): Command[] {
  const route = { from: step.on, to: step.node };
  return listFormerDevices(step, listNodeNames(step.others)).flatMap((name) => [
    copyClusterFileCommand([fencePasswordPath({ name }), 'root:root', '0600'], route),
    copyClusterFileCommand([fencePasswordScriptPath({ name }), 'root:root', '0700'], route),
  ]);
}

/** Returns the commands that delete the devices which only the leaving node has needed, with their passwords. */
export function listDeviceRemovals(step: StepContext, found: Configuration): Command[] {
  const { node, on, others, change } = step;
  const needed = listFormerDevices(step, [...listNodeNames(others), ...change.wanted.nodes.map(({ name }) => name)]);
  return listFormerDevices(step, [node])
    .filter((name) => !needed.includes(name))
    .flatMap((name): Command[] => [
      ...(Object.hasOwn(found.resources, name)
        ? [{ on, summary: `delete the fence device ${name}`, run: ['pcs', 'stonith', 'delete', name] as const }]
        : []),
      ...listNodeNames(others).map((host): Command => ({
        on: host,
        summary: `remove the password of ${name}`,
        run: ['rm', '-f', fencePasswordPath({ name }), fencePasswordScriptPath({ name })],
      })),
    ]);
}

/**
 * Gives a node its role before it joins, or before it replaces a primary that leaves. The other members keep their
 * roles until the nodes have changed, so that a failover works meanwhile.
 */
export function buildRolesGoal(step: StepContext, names: readonly string[]): Goal {
  return {
    id: 'roles',
    title: `Pacemaker knows the role of ${names.join(', ')}`,
    ...requireConfiguration(step, (found) => findNodeRoleDifferences(selectNodes(step.all, names).spec, found)),
  };
}
