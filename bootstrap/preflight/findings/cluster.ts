// Findings about a cluster that already exists on the nodes, and about the places of the nodes in it.
import { isSameAddress } from '../../../lib/host/network/address.ts';
import { getOwn } from '../../../lib/own-property.ts';
import type { ConfiguredResource } from '../../../lib/pacemaker/cib/configuration.ts';
import { siteTicket } from '../../../lib/pacemaker/cib/site-role.ts';
import { isSameNode, findValueForNode } from '../../../lib/pacemaker/node-name.ts';
import { attributes } from '../../../meta/attributes.ts';
import { listSecondRingAddresses } from '../../../region/inventory/virtual-ips.ts';
import { findPrimary } from '../../cluster/health-goals.ts';
import type { RegionContext } from '../../context.ts';
import {
  findClusterFacts,
  isDebianDefaultCluster,
  type CorosyncFacts,
  type Facts,
  type HostFacts,
} from '../../look/facts.ts';
import { isRegionCluster } from '../../cluster/goals.ts';
import { findResourcesWithOtherAgent } from '../../cluster/cib/configuration-differences.ts';
import { buildDesiredConfiguration, hasPostgresResource } from '../../cluster/cib/desired-configuration.ts';
import type { Message } from '../../../region/messages.ts';
import { isPostgresAgent } from '../../../meta/agent-names.ts';

type ClusterFindingsInput = { readonly found: HostFacts; readonly isBuilt: boolean };

/**
 * Compares one host's corosync.conf with the region file. `isBuilt`: whether the region is built already, so the host
 * must be a member.
 */
export function listClusterFindings(
  context: RegionContext,
  host: string,
  { found: { corosync }, isBuilt }: ClusterFindingsInput,
): Message[] {
  if (corosync !== undefined && isRegionCluster(context, corosync))
    return [...listRingFindings(context, host, corosync), ...listQuorumFindings(context, host, corosync)];
  if (corosync === undefined || isDebianDefaultCluster(corosync))
    return isBuilt ? [{ code: 'CLUSTER_INCOMPLETE', host }] : [];
  const nodes = corosync.nodes.map((node) => `${node.name} ${node.address}`).join(', ');
  if (corosync.name === context.spec.region && corosync.nodes.some(({ name }) => isSameNode(name, host)))
    return [{ code: 'NODES_DIFFER', host, nodes }];
  return [{ code: 'FOREIGN_CLUSTER', host, cluster: `"${corosync.name}" (${nodes})` }];
}

/**
 * Returns BUILT_BY_HAND if an administrator built this cluster without cfha. Such a cluster has the region's name and
 * nodes, but no cfha.conf in its data directories.
 */
export function listHandBuiltClusterFindings(context: RegionContext, facts: Facts): Message[] {
  const { region } = context.spec;
  const { data } = context.layout;
  const unmarked = Object.values(facts.hosts).filter(
    (host) => host.data.state === 'foreign' && isRegionCluster(context, host.corosync),
  );
  const resources = Object.entries(findClusterFacts(facts)?.configuration.resources ?? {});
  const found = resources.find(([, one]) => isPostgresAgent(one?.agent));
  if (unmarked.length === 0 || found === undefined) return [];
  return [{ code: 'BUILT_BY_HAND', region, resource: found[0], agent: found[1]?.agent ?? '', data }];
}

/**
 * Returns RESOURCE_ELSEWHERE if the PostgreSQL resource has another id in the cluster than in the region file:
 * bootstrap would create a second resource.
 */
export function listResourceIdFindings({ spec, layout }: RegionContext, facts: Facts): Message[] {
  const configuration = findClusterFacts(facts)?.configuration;
  if (configuration === undefined || hasPostgresResource(spec, configuration)) return [];
  const isSame = (one: ConfiguredResource | undefined) =>
    one !== undefined && isPostgresAgent(one.agent) && one.attributes['pgdata'] === layout.data;
  const found = Object.entries(configuration.resources).find(([, one]) => isSame(one));
  return found === undefined
    ? []
    : [{ code: 'RESOURCE_ELSEWHERE', found: found[0], wanted: spec.cluster.resources.postgresql }];
}

/**
 * Returns RING_DIFFERS if Corosync's second ring has other addresses than the region file. The addresses can be changed
 * only while the cluster is stopped.
 */
function listRingFindings({ spec }: RegionContext, host: string, corosync: CorosyncFacts): Message[] {
  const wanted = listSecondRingAddresses(spec);
  const found = corosync.nodes.flatMap(({ name, second }) => (second === undefined ? [] : [{ name, second }]));
  const same = found.every(({ name, second }) =>
    wanted.some((one) => isSameNode(one.name, name) && isSameAddress(one.address, second)),
  );
  if (found.length === 0 || same) return [];
  return [{ code: 'RING_DIFFERS', host, found: found.map(({ name, second }) => `${name} ${second}`).join(', ') }];
}

/**
 * Returns QUORUM_UNSAFE if `two_node` or `wait_for_all` is off in a cluster of two nodes. With a quorum device neither
 * option is needed.
 */
function listQuorumFindings({ spec }: RegionContext, host: string, corosync: CorosyncFacts): Message[] {
  if (spec.nodes.length !== 2 || spec.quorum !== undefined || corosync.device !== undefined) return [];
  if (!corosync.twoNode)
    return [{ code: 'QUORUM_UNSAFE', host, found: 'two_node is off: a node loses quorum when the other node stops' }];
  if (corosync.waitForAll) return [];
  return [
    {
      code: 'QUORUM_UNSAFE',
      host,
      found: 'wait_for_all is off: a node that starts alone fences the other one and may promote old data',
    },
  ];
}

/** Returns AGENT_DIFFERS for each resource that has an id of the region, but another resource agent. */
export function listWrongAgentFindings({ spec, layout, adoption }: RegionContext, facts: Facts): Message[] {
  const found = findClusterFacts(facts)?.configuration;
  const foreign =
    found === undefined ? [] : findResourcesWithOtherAgent(buildDesiredConfiguration(spec, layout), found);
  const isReplaced = ({ resource }: { resource: string }) =>
    adoption !== undefined && resource === spec.cluster.resources.postgresql;
  return foreign.filter((one) => !isReplaced(one)).map((one) => ({ code: 'AGENT_DIFFERS', ...one }));
}

/** With ffsplit the device has one vote, which raises the quorum of an odd number of nodes: corosync-qdevice(8). */
export function listOddNodesNotes({ spec: { quorum, nodes } }: RegionContext): Message[] {
  return quorum?.algorithm === 'ffsplit' && nodes.length % 2 === 1
    ? [{ code: 'QUORUM_ODD_NODES', count: nodes.length }]
    : [];
}

/**
 * Returns why the node of `--replace` cannot be replaced now. The lost node must have left the cluster, and another
 * node must be the primary.
 */
export function listReplacementFindings(context: RegionContext, facts: Facts): Message[] {
  const { replaced: host = '' } = context;
  const found = getOwn(facts.hosts, host);
  if (found === undefined || isReplacedAlready(context, found)) return [];
  if (findValueForNode(findClusterFacts(facts)?.status.nodes, host)?.inMembership === true)
    return [{ code: 'REPLACED_IS_MEMBER', host }];
  return findPrimary(context, facts) === undefined ? [{ code: 'REPLACED_WITHOUT_PRIMARY', host }] : [];
}

const isReplacedAlready = (context: RegionContext, { data, corosync }: HostFacts): boolean =>
  data.state === 'ours' && isRegionCluster(context, corosync);

/** Returns why nodes cannot become readers now. */
export function listNodeRoleFindings(context: RegionContext, facts: Facts, isBuilt: boolean): Message[] {
  const readers = context.spec.nodes.filter(({ role }) => role === 'reader').map(({ name }) => name);
  const cluster = findClusterFacts(facts);
  const dataStatus = attributes.dataStatus.name(context.spec.cluster.resources.postgresql);
  const isSite = cluster?.configuration.constraints.some(({ ticket }) => ticket === siteTicket) === true;
  const isNew = !isBuilt && Object.values(facts.hosts).every(({ data }) => data.state !== 'ours');
  return readers.flatMap((host): Message[] => {
    const obstacles: readonly (readonly [holds: boolean, because: string])[] = [
      [context.adoption !== undefined, 'the pgsql agent has no roles'],
      [isSite, 'the region is a site of a pair'],
      [isNew && host === context.layout.first.name, 'a new region starts with the data of its first node'],
      [
        getOwn(findValueForNode(cluster?.status.nodes, host)?.attributes.forever, dataStatus) === 'LATEST',
        'it is the primary',
      ],
    ];
    return obstacles.filter(([holds]) => holds).map(([, because]) => ({ code: 'READER_REFUSED', host, because }));
  });
}
