// With election=published, an election can finish within one monitor or notification. That action waits until the other
// nodes have published their end of WAL (position), instead of leaving the decision to the next monitor. See
// docs/decisions/0031.
import { listPeers, type AgentCall } from '../../invocation.ts';
import { calculateElapsedMs, lookAgainAfter, type Decision, type RuleArguments } from '../../decision.ts';
import type { Reason } from '../../reasons.ts';
import { findNode, readAttribute } from '../attributes.ts';
import { hasPromotableNode } from '../promotion-score.ts';
import { findRecoveringRival } from '../recovery/recovering-peer.ts';
import { isEligibleDataStatus } from '../sync/standby-record.ts';
import { readPublishedPosition } from './published-wal-end.ts';
import { listElectionPeers } from '../readers.ts';

/**
 * How long a monitor waits for the other nodes' positions. The wait exceeds the default interval of a standby's
 * monitor, so every running standby publishes meanwhile.
 */
const monitorWaitMs = 5000;
/**
 * How long a notification waits for the other nodes' positions. A short wait is enough, because Pacemaker usually
 * notifies all nodes at once. Under high load Pacemaker notifies one node after the other, so the next node cannot
 * publish until this wait ends.
 */
const notificationWaitMs = 2000;
const pollMs = 100;

/**
 * Returns the nodes that may be elected, have not published their end of WAL yet, and may still do so. That includes a
 * member of Corosync whose Pacemaker is still starting: after a power loss, that node may have the newest data.
 */
export function listNodesWithoutPosition(context: RuleArguments): readonly string[] {
  const { snapshot, call } = context;
  return listElectionPeers(context).filter((node) => {
    const { online = false, inMembership = false } = findNode(snapshot, node) ?? {};
    return (
      (online || inMembership) &&
      isEligibleDataStatus(readAttribute(snapshot, call, { node, key: 'dataStatus' }), call) &&
      readPublishedPosition(node, context) === undefined &&
      !isInstanceStopping(node, call)
    );
  });
}

/** Returns true if Pacemaker's notification shows that the node's instance stops, and does not start again. */
export function isInstanceStopping(node: string, { notification }: AgentCall): boolean {
  return notification?.stopping.includes(node) === true && !notification.starting.includes(node);
}

/**
 * Returns why an election must not start; undefined if it may start. The election waits until a lost node is fenced,
 * because that node may be a primary that still sends WAL. The election also waits while the last primary's server is
 * starting, because that server has every commit. After the action `start`, `findRecoveringRival` decides whether that
 * wait continues.
 */
export function findElectionObstacle(context: RuleArguments): Reason | undefined {
  const { snapshot, call } = context;
  const rival = findRecoveringRival(context);
  if (rival !== undefined) return { code: 'PEER_RECOVERING', node: rival };
  if (call.parameters.election !== 'published') return undefined;
  const lost = listPeers(call).find((peer) => isAwaitingFencing(peer, context));
  if (lost !== undefined) return { code: 'UNPROVEN', peer: lost, why: `${lost} is lost and not fenced yet` };
  const starting = listPeers(call).find(
    (node) =>
      findNode(snapshot, node)?.isStarting === true &&
      readAttribute(snapshot, call, { node, key: 'dataStatus' }) === 'LATEST',
  );
  return starting === undefined ? undefined : { code: 'PRIMARY_STARTING', node: starting };
}

/**
 * Returns true if the node is lost and Pacemaker has yet to fence it. Waiting for that fencing does not delay the
 * failover, because Pacemaker promotes no node before the fencing.
 */
function isAwaitingFencing(peer: string, { snapshot }: RuleArguments): boolean {
  const node = findNode(snapshot, peer);
  return snapshot.cluster?.fencing === true && node?.inMembership === false && node.expected === 'member';
}

function isServerRunningOn(node: string, { snapshot, call }: RuleArguments): boolean {
  const hasInstance = findNode(snapshot, node)?.role !== undefined;
  return hasInstance && readAttribute(snapshot, call, { node, key: 'status' }) !== 'STOP';
}

/**
 * Returns the decision to wait briefly and read the CIB again; undefined if a wait would not help. Pacemaker cannot run
 * another action on this node meanwhile. A wait could therefore delay a promotion, or the start of another node's
 * server. So the action does not wait if a node is already promotable, or if an awaited node's server does not run.
 */
export function awaitPositions(context: RuleArguments): Decision | undefined {
  const { call } = context;
  const maxWaitMs = call.notification === undefined ? monitorWaitMs : notificationWaitMs;
  const hasTime = calculateElapsedMs(context) < Math.min(maxWaitMs, call.timeoutMs / 2);
  const canEnd = listNodesWithoutPosition(context).every((node) => isServerRunningOn(node, context));
  if (call.probe || !hasTime || !canEnd || hasPromotableNode(context)) return undefined;
  return {
    ...lookAgainAfter({ do: 'wait', ms: pollMs, rereadsCib: true }),
    otherwise: { exit: 'success', because: { code: 'POSITIONS_CHANGED' } },
  };
}
