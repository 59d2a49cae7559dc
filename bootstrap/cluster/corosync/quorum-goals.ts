// Goals for Corosync's second ring and for the quorum device's heuristic. Each goal exists only if the region file has
// `second_address` or `quorum`, respectively.
import { isSameAddress } from '../../../lib/host/network/address.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { isSameNode } from '../../../lib/pacemaker/node-name.ts';
import * as pcs from '../../../lib/pacemaker/pcs.ts';
import { listSecondRingAddresses } from '../../../region/inventory/virtual-ips.ts';
import { listQuorumHeuristics, primaryHeuristic } from '../../../region/inventory/quorum-device.ts';
import type { RegionContext } from '../../context.ts';
import { getHostFacts, type Facts } from '../../look/facts.ts';
import type { Goal } from '../../engine/goal.ts';
import { listProblemsOnNodes, listNodeNames } from '../../hosts/goals.ts';

/** The goal that Corosync has the second ring of the region file. A new cluster has both rings from the start. */
export function buildSecondRingPresentGoals(context: RegionContext): Goal[] {
  const ring = listSecondRingAddresses(context.spec);
  if (ring.length === 0) return [];
  const has = (facts: Facts, name: string, of: { name: string; address: string }) =>
    getHostFacts(facts, name).corosync?.nodes.some(
      ({ name: at, second = '' }) => isSameNode(at, of.name) && isSameAddress(second, of.address),
    ) === true;
  return [
    {
      id: 'cluster/second-ring',
      title: `Corosync has a second ring (${ring.map(({ address }) => address).join(', ')})`,
      lacks: (facts) =>
        listProblemsOnNodes(listNodeNames(context), facts, (_, name) =>
          ring.every((one) => has(facts, name, one)) ? [] : ['corosync.conf has no second ring'],
        ),
      commands: () => [{ on: context.layout.first.name, summary: 'add the second ring', run: pcs.linkAddArgv(ring) }],
      withinSeconds: 30,
    },
  ];
}

/**
 * The goal that the quorum device prefers the primary. An administrator's heuristics stay as they are, because all
 * tests must pass together.
 */
export function buildPrimaryPreferredGoals({ spec, layout }: RegionContext): Goal[] {
  if (spec.quorum === undefined) return [];
  const first = layout.first.name;
  const wanted = listQuorumHeuristics(spec);
  const lacks = (facts: Facts): string[] => {
    const found = getHostFacts(facts, first).corosync?.heuristics ?? {};
    const isForeign = Object.keys(found).some((name) => name.startsWith('exec_') && name !== primaryHeuristic);
    const isWanted = Object.entries(wanted).every(([name, value]) => getOwn(found, name) === value);
    return isForeign || isWanted
      ? []
      : [`${first}: corosync.conf lacks the heuristic ${primaryHeuristic} for the virtual IP`];
  };
  return [
    {
      id: 'cluster/quorum-heuristic',
      title: 'in a split, the quorum device votes for the primary',
      lacks,
      commands: () => [
        { on: first, summary: 'set the quorum device’s heuristic', run: pcs.quorumHeuristicsArgv(wanted) },
      ],
      withinSeconds: 30,
    },
  ];
}
