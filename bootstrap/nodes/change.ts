// Compares the nodes of a running region with its region file, and orders the steps from one to the other. Pure.
import { nodeName } from '../../lib/config-file/network-values.ts';
import { isSameAddress, isAddress } from '../../lib/host/network/address.ts';
import { findValueForNode, isSameNode } from '../../lib/pacemaker/node-name.ts';
import type { CorosyncFacts, Facts, HostFacts } from '../look/facts.ts';
import { hasPostgresResource } from '../cluster/cib/desired-configuration.ts';
import type { Node, RegionSpec } from '../../region/file/schema.ts';

/** A region with quorum, as one of its nodes sees it. */
export type RunningRegion = NonNullable<HostFacts['cluster']> & {
  readonly corosync: CorosyncFacts;
  readonly systemId: string;
  readonly primary: string | undefined;
};

/** One node joins or leaves. `others`: the nodes that are online before and after the step. */
export type NodeStep = { readonly does: 'join' | 'leave'; readonly node: string; readonly others: readonly string[] };

export const includesNode = (names: readonly string[], name: string): boolean =>
  names.some((one) => isSameNode(one, name));

export function findByName<N extends { readonly name: string }>(nodes: readonly N[], name: string): N | undefined {
  return nodes.find((node) => isSameNode(node.name, name));
}

export function findPromotedNode(cluster: HostFacts['cluster']): string | undefined {
  return Object.values(cluster?.status.nodes ?? {}).find(({ role }) => role === 'Promoted')?.name;
}

/** A node without quorum is ignored: it may have been removed while it was off. */
export function findRunningRegion(spec: RegionSpec, facts: Facts): RunningRegion | undefined {
  return Object.values(facts.hosts).flatMap(({ cluster, corosync, data }) =>
    cluster?.status.quorate === true &&
    corosync?.name === spec.region &&
    data.state === 'ours' &&
    hasPostgresResource(spec, cluster.configuration)
      ? [{ ...cluster, corosync, systemId: data.systemId, primary: findPromotedNode(cluster) }]
      : [],
  )[0];
}

export function isPresent(cluster: HostFacts['cluster'], name: string): boolean {
  return findValueForNode(cluster?.status.nodes, name)?.inMembership === true;
}

export function isChanging(cluster: HostFacts['cluster'], name: string): boolean {
  return includesNode(cluster?.configuration.changingNodes ?? [], name);
}

/**
 * Whether corosync.conf has the node with other addresses. A cluster that was built by hand may have a name in place of
 * an address.
 */
export function hasOtherAddress(corosync: CorosyncFacts | undefined, node: Node): boolean {
  const found = findByName(corosync?.nodes ?? [], node.name);
  if (found === undefined) return false;
  const differs = (present: string | undefined, wanted: string | undefined): boolean =>
    present !== undefined && wanted !== undefined && !isSameAddress(present, wanted) && !isSameNode(present, node.name);
  return differs(found.address, node.address) || differs(found.second, node.second_address);
}

/** Returns the nodes that the cluster has and the region file lacks. */
export function listSurplusNodes({ nodes }: RegionSpec, { corosync, configuration }: RunningRegion): string[] {
  const known = new Set([...corosync.nodes.map(({ name }) => name), ...(configuration.changingNodes ?? [])]);
  return [...known].filter((name) => findByName(nodes, name) === undefined);
}

/**
 * Returns the steps in their order; none if the region has the nodes of its file. Corosync cannot change the address of
 * a member, so such a node leaves and joins again.
 *
 * 1. Absent nodes leave. Otherwise one more expected vote could cost the quorum.
 * 2. New nodes join, so that the region never has fewer standbys than it must.
 * 3. Standbys leave. The primary leaves last, so that its successor is a node that stays.
 */
export function listNodeSteps(spec: RegionSpec, region: RunningRegion): NodeStep[] {
  const wanted = spec.nodes.map(({ name }) => name);
  const configured = region.corosync.nodes.map(({ name }) => findByName(spec.nodes, name)?.name ?? name);
  const isAbsent = (name: string): boolean => !isPresent(region, name);
  const returning = spec.nodes
    .filter((node) => hasOtherAddress(region.corosync, node) || (isChanging(region, node.name) && isAbsent(node.name)))
    .map(({ name }) => name);
  const leaving = [...returning, ...listSurplusNodes(spec, region)];
  const isPrimary = (name: string): number => Number(isSameNode(name, region.primary ?? ''));
  const last = leaving.filter((name) => !isAbsent(name)).toSorted((a, b) => isPrimary(a) - isPrimary(b));
  const joining = wanted.filter(
    (name) =>
      !last.includes(name) && (returning.includes(name) || isChanging(region, name) || !configured.includes(name)),
  );

  const online = new Set(configured.filter((name) => !isAbsent(name)));
  const take = (does: NodeStep['does'], node: string): NodeStep => {
    online.delete(node);
    const others = [...online];
    if (does === 'join') online.add(node);
    return { does, node, others };
  };
  return [
    ...leaving.filter(isAbsent).map((name) => take('leave', name)),
    ...joining.map((name) => take('join', name)),
    ...last.flatMap((name) => [take('leave', name), ...(wanted.includes(name) ? [take('join', name)] : [])]),
  ];
}

/** What a run changes. `leavers`: the hosts of --remove that answer, and belong to the region. */
export type NodeChange = {
  readonly wanted: RegionSpec;
  readonly region: RunningRegion;
  readonly steps: readonly NodeStep[];
  readonly leavers: readonly Node[];
};

export function listJoiningNodes({ steps }: NodeChange): string[] {
  return steps.filter(({ does }) => does === 'join').map(({ node }) => node);
}

/** A value of the option --remove: NODE or NODE=ADDRESS. */
export type Removal = { readonly name: string; readonly address: string | undefined };

export function parseRemoval(given: string): Removal {
  const [name = '', address] = given.split(/=(.*)/s);
  return { name, address };
}

export const listRemovedNames = (removed: readonly string[] = []): string[] =>
  removed.map((one) => parseRemoval(one).name);

/** `nodes`: the names in the region file. */
export function findRemovalProblems(removed: readonly string[], nodes: readonly string[]) {
  return removed.flatMap((given) => {
    const { name, address } = parseRemoval(given);
    if (!nodeName.safeParse(name).success || (address !== undefined && !isAddress(address)))
      return [{ path: '--remove', given, expected: 'NODE or NODE=ADDRESS' }];
    return includesNode(nodes, name)
      ? [{ path: '--remove', given, expected: 'a node that the key nodes no longer has' }]
      : [];
  });
}
