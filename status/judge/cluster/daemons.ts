// What the nodes have measured about Corosync's links, the saved CIB, and their room for the resources. Pure.
import type { Problem } from '../../../meta/status-problems.ts';
import type { NodeView, View } from '../../../lib/pacemaker/cib/region-view.ts';
import type { Warning } from '../../../meta/status-problems.ts';
import type { FactsOutsideCib } from '../../facts/facts.ts';
import { judgeTopic, readTopic } from '../../facts/topic.ts';
import { placementTopic, savedCibFile, savedCibTopic } from '../../facts/topics/cluster.ts';
import { lossyLinksTopic } from '../../facts/topics/network.ts';
import { compareDefects, compareWithPrimary } from '../servers/fitness.ts';

export function findLossyNetworks(
  { nodes }: View,
  { measurements }: Pick<FactsOutsideCib, 'measurements'>,
): readonly Problem[] {
  const members = nodes.filter(({ online }) => online);
  const describe = (from: NodeView, name: string): Problem | [] => {
    const [id, link = ''] = name.split('.');
    const to = members.find(({ corosyncId = '' }) => id === `node${corosyncId}`);
    if (to === undefined) return [];
    const pair = [from.name, to.name].toSorted().join(' and ');
    return {
      code: 'NETWORK_LOSSY',
      says: `unsure: the network between ${pair} loses packets (Corosync's ${link}), so a failover may take minutes`,
      todo: `check the cables, interfaces and switches between ${pair}, and their load`,
    };
  };
  return members.flatMap((node) =>
    judgeTopic(measurements, { node, topic: lossyLinksTopic }, (links) =>
      links.flatMap((link) => describe(node, link)),
    ),
  );
}

/** The second command makes a harmless change, because only a change is saved. */
const remedy = 'pkill -PIPE -x pacemaker-based && crm_attribute --name last-lrm-refresh --update $(date +%s)';

export function findUnsavedCibs(
  { nodes }: View,
  { measurements }: Pick<FactsOutsideCib, 'measurements'>,
): readonly Warning[] {
  return nodes.flatMap((node): Warning | [] => {
    const reading = readTopic(measurements, node, savedCibTopic);
    if (!('value' in reading) || reading.value) return [];
    return {
      code: 'CIB_NOT_SAVED',
      node: node.name,
      says: `Pacemaker on ${node.name} has stopped saving ${savedCibFile}, as it does after one failed write`,
      todo: `when that directory is writable: ${remedy}, on ${node.name}`,
    };
  });
}

export const findPlacementProblems = compareWithPrimary(placementTopic, compareDefects);
