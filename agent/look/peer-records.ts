// Reads the CIB copies of the other online nodes, to check that a written attribute has reached every copy.
import { OperationalError, type Exec, type Result } from '../../lib/host/processes/exec.ts';
import { getOwn } from '../../lib/own-property.ts';
import { queryNodesArgv, parseNodesAttributes, type Cluster, type ClusterNode } from '../../lib/pacemaker/cib/state.ts';
import { attributes } from '../../meta/attributes.ts';
import type { AgentCall } from '../invocation.ts';
import { isProbeWithoutQuorum, listOnlinePeers } from '../rules/sync/record-proof.ts';
import type { Snapshot } from '../snapshot.ts';

/**
 * Time limit for the query of another node's CIB copy. A node that has just lost its connection does not answer, and
 * the next monitor queries it again.
 */
const peerCibTimeoutMs = 3000;

/** Returns, for each other online node, the attribute `data-status` of all nodes in that node's copy of the CIB. */
export async function queryPeerDataStatus(
  { call, exec }: { readonly call: AgentCall; readonly exec: Exec },
  snapshot: Snapshot,
  leftMs: number,
): Promise<NonNullable<Snapshot['peerRecords']>> {
  const key = attributes.dataStatus.name(call.resource);
  const answers = listOnlinePeers(snapshot, call).map(async (member) => {
    const name = getOwn(snapshot.cluster?.nodes, member)?.name ?? member;
    const timeoutMs = Math.max(500, Math.min(peerCibTimeoutMs, leftMs / 2));
    return [member, parseDataStatus(await exec({ argv: queryNodesArgv(name), timeoutMs }), key)] as const;
  });
  return Object.fromEntries(await Promise.all(answers));
}

/**
 * Merges a newly read CIB (`now`) with the action's cached CIB (`known`), which includes the attributes that this
 * action has written.
 */
export function mergeWithCachedCib(
  known: Cluster | undefined,
  now: Cluster,
  { action, call }: { readonly action: string; readonly call: AgentCall },
): Cluster {
  // A probe that waits for quorum uses the new CIB unchanged. That probe has written no attributes, and needs those of
  // the other nodes.
  if (known === undefined || isProbeWithoutQuorum(known, call)) return now;
  return action === 'promote' ? updateMembership(known, now) : keepTransientAttributes(call.node, known, now);
}

/**
 * Returns the current CIB with the cached transient attributes of one node. The current CIB may lack this action's own
 * writes, because transient attributes reach the CIB with a short delay.
 */
function keepTransientAttributes(name: string, known: Cluster, now: Cluster): Cluster {
  const cached = getOwn(known.nodes, name);
  const current = getOwn(now.nodes, name);
  if (cached === undefined || current === undefined) return now;
  const attributes = { ...current.attributes, reboot: cached.attributes.reboot };
  return { ...now, nodes: { ...now.nodes, [name]: { ...current, attributes } } };
}

/**
 * Returns the current CIB (`now`) with the node attributes of the cached CIB (`known`), because this action may have
 * written some of these attributes. An offline node keeps only its permanent attributes from the cache.
 */
export function updateMembership(known: Cluster, now: Cluster): Cluster {
  const nodes = Object.entries(now.nodes).map(([name, node]): [string, ClusterNode] => {
    const attributes = getOwn(known.nodes, name)?.attributes ?? node.attributes;
    const { forever } = attributes;
    return [name, { ...node, attributes: node.online ? attributes : { ...node.attributes, forever } }];
  });
  return { ...now, nodes: Object.fromEntries(nodes) };
}

function parseDataStatus(result: Result, key: string): Readonly<Record<string, string>> {
  try {
    const records = Object.entries(parseNodesAttributes(result)).map(([node, values]) => [
      node,
      getOwn(values, key) ?? '',
    ]);
    return Object.fromEntries(records) as Record<string, string>;
  } catch (error) {
    if (error instanceof OperationalError) return {};
    throw error;
  }
}
