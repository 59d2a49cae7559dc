// Gives a node its role before it joins, or before it replaces a primary that leaves.
import { findNodeRoleDifferences } from '../../cluster/cib/role-differences.ts';
import type { Goal } from '../../engine/goal.ts';
import { requireConfiguration } from './fencing.ts';
import { selectNodes, type StepContext } from './step.ts';

/** The other members keep their roles until the nodes have changed, so that a failover works meanwhile. */
export function buildRolesGoal(step: StepContext, names: readonly string[]): Goal {
  return {
    id: 'roles',
    title: `Pacemaker knows the role of ${names.join(', ')}`,
    ...requireConfiguration(step, (found) => findNodeRoleDifferences(selectNodes(step.all, names).spec, found)),
  };
}
