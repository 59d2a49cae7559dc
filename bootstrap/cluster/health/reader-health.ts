// Whether the agents have put the roles of the region file into effect.
import { getOwn } from '../../../lib/own-property.ts';
import type { ClusterNode } from '../../../lib/pacemaker/cib/state.ts';
import { findValueForNode } from '../../../lib/pacemaker/node-name.ts';
import { isDelayInForce } from '../../../lib/pacemaker/node-roles.ts';
import { attributes, isSynchronousStatus, type AttributeKey } from '../../../meta/attributes.ts';
import { findClusterFacts, type Facts } from '../../look/facts.ts';
import type { Node, RegionSpec } from '../../../region/file/schema.ts';

/** Returns each reader that does not follow as one, and each standby whose delay differs from the region file. */
export function findReaderProblems({ nodes, cluster }: RegionSpec, facts: Facts): string[] {
  return nodes.flatMap((node) => {
    const found: ClusterNode | undefined = findValueForNode(findClusterFacts(facts)?.status.nodes, node.name);
    const read = (key: AttributeKey): string | undefined =>
      getOwn(found?.attributes[attributes[key].lifetime], attributes[key].name(cluster.resources.postgresql));
    const problem = found?.role === 'Promoted' && node.role !== 'reader' ? undefined : findProblem(node, read);
    return problem === undefined ? [] : [`${node.name}: ${problem}`];
  });
}

function findProblem(
  { role, replay_delay: seconds = 0 }: Node,
  read: (key: AttributeKey) => string | undefined,
): string | undefined {
  if (!isDelayInForce(read('replayDelay'), seconds)) return `the replay delay is not ${seconds} s yet`;
  if (role !== 'reader') return undefined;
  return followsAsReader(read) ? read('obstacle') : 'does not follow the primary as a reader';
}

function followsAsReader(read: (key: AttributeKey) => string | undefined): boolean {
  if (read('status')?.startsWith('HS:') !== true || isSynchronousStatus(read('dataStatus'))) return false;
  return read('dataStatus') === 'STREAMING|READER' || read('replayDelay')?.endsWith(' waiting') === true;
}
