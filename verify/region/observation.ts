// Evaluates the states of a region's nodes: which node is the primary, which nodes have rebooted, and whether the
// region is healthy.
import { getOwn } from '../../lib/own-property.ts';
import { findPrimaryNode, getAttribute, type View } from '../../lib/pacemaker/cib/region-view.ts';
import { isSynchronousStatus } from '../../meta/attributes.ts';
import type { RegionObservation, RegionStates } from './drill.ts';
import { isFollowing } from '../../lib/pacemaker/standbys.ts';

/**
 * Returns the name of the primary's node if the CIB shows the same primary on all nodes that answer; otherwise
 * undefined.
 */
export function findAgreedPrimary(states: RegionStates): string | undefined {
  const primaries = Object.values(states).flatMap((node) =>
    node?.view === undefined ? [] : [findPrimaryNode(node.view)?.name],
  );
  return new Set(primaries).size === 1 ? primaries[0] : undefined;
}

/**
 * True if at least one node's CIB shows the node `name` as the primary. In a partitioned cluster the copies of the CIB
 * differ.
 */
export function isPrimaryInAnyCib({ states }: Pick<RegionObservation, 'states'>, name: string): boolean {
  return Object.values(states).some((node) => node?.view !== undefined && findPrimaryNode(node.view)?.name === name);
}

/** True if the node has rebooted since `before` was read; false if the node does not answer. */
export function hasRebooted({ states, before }: Pick<RegionObservation, 'states' | 'before'>, node: string): boolean {
  const boot = getOwn(states, node)?.boot;
  return boot !== undefined && boot !== '' && boot !== getOwn(before, node)?.boot;
}

/**
 * Returns why the region is not healthy. In a healthy region all nodes answer, have quorum and report the same primary.
 * The primary has the virtual IP, and all standbys stream from it.
 */
export function findRegionProblems(states: RegionStates, names: readonly string[]): readonly string[] {
  const silent = names
    .filter((name) => getOwn(states, name)?.view === undefined)
    .map((name) => `${name} does not answer`);
  const views = names.flatMap((name) => getOwn(states, name)?.view ?? []);
  const primaries = new Set(views.map((view) => findPrimaryNode(view)?.name));
  return [
    ...silent,
    ...new Set(views.flatMap(findViewProblems)),
    ...(primaries.size > 1 ? ['the nodes report different primaries'] : []),
  ];
}

/** Returns why one copy of the CIB does not show a healthy region. */
export function findViewProblems(view: View): readonly string[] {
  const primary = findPrimaryNode(view);
  if (primary === undefined) return ['there is no primary'];
  const others = view.nodes.filter((node) => node !== primary && !isFollowing(view, node));
  // In synchronous mode, a primary without a synchronous standby may have acknowledged commits that no other node has.
  // No standby is then eligible for promotion.
  const needsSynchronous = view.parameters['rep_mode'] === 'sync';
  const hasSynchronous = view.nodes.some((node) => isSynchronousStatus(getAttribute(view, node, 'dataStatus')));
  return [
    ...others.map(({ name }) => `${name} does not stream`),
    ...(view.vip === undefined || view.vip.on === primary.name ? [] : ['the virtual IP is not on the primary']),
    ...(needsSynchronous && !hasSynchronous ? ['no standby is synchronous yet'] : []),
    ...(view.quorate ? [] : ['there is no quorum']),
  ];
}

/** Returns the state of each node and the primary, in one line. */
export function describeRegion({ states, before }: RegionObservation): string {
  const nodes = Object.keys(states).map((name) => {
    if (getOwn(states, name) === undefined) return `${name} does not answer`;
    return `${name} ${hasRebooted({ states, before }, name) ? 'has rebooted' : 'has not rebooted'}`;
  });
  const primary = findAgreedPrimary(states);
  return [...nodes, primary === undefined ? 'the nodes report no common primary' : `${primary} is the primary`].join(
    ', ',
  );
}
