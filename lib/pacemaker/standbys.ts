// What the standbys of a region are good for, by their roles. Pure.
import { isSynchronousStatus } from '../../meta/attributes.ts';
import {
  findNode,
  findPrimaryNode,
  getAttribute,
  getNodeName,
  isStreaming,
  type NodeView,
  type View,
} from './cib/region-view.ts';
import { classifyNode, getReplayDelaySeconds, isReader, type ServerRole } from './node-roles.ts';
import type { NodeRecord } from './status-record.ts';

/** Returns the primary, and the nodes whose role lets them replace it. */
export function listPromotableNodes({ nodes }: View): readonly NodeView[] {
  return nodes.filter((node) => !isReader(node));
}

/**
 * Returns the standbys that stream, without readers. A node that was a reader counts once the primary has recorded it
 * again.
 */
export function listStreamingSuccessors(view: View): readonly NodeView[] {
  return listPromotableNodes(view).filter(
    (node) => isStreaming(view, node) && getAttribute(view, node, 'dataStatus') !== 'STREAMING|READER',
  );
}

/** Returns the standbys that stream and replay without a delay, readers included. */
export function listUndelayedStandbys(view: View): readonly NodeView[] {
  return view.nodes.filter((node) => isStreaming(view, node) && getReplayDelaySeconds(node) === 0);
}

/** Returns true if the agent of a delayed reader has found that the replay waits only for the delay. */
export function isReplayOnTime(view: View, node: NodeView | undefined): boolean {
  const runs = node?.role === 'Unpromoted' && getAttribute(view, node, 'status') !== 'STOP';
  return runs && getAttribute(view, node, 'replayDelay') === `${getReplayDelaySeconds(node)} waiting`;
}

/**
 * Returns true if a standby streams, or is a delayed reader on time. That one connects only when it has no other WAL
 * left.
 */
export function isFollowing(view: View, node: NodeView | undefined): boolean {
  return isStreaming(view, node) || isReplayOnTime(view, node);
}

/** Describes a standby for which `isFollowing` is true. */
export function describeFollowing(view: View, node: NodeView | undefined): string {
  return isStreaming(view, node) ? `streams from ${getNodeName(findPrimaryNode(view))}` : 'replays with its delay';
}

export function readSyncState(view: View, node: NodeView): NodeRecord['sync'] {
  if (!isStreaming(view, node)) return null;
  const dataStatus = getAttribute(view, node, 'dataStatus');
  if (!isSynchronousStatus(dataStatus)) return 'async';
  return dataStatus === 'STREAMING|QUORUM' ? 'quorum' : 'sync';
}

export function readNodeRole(view: View, node: NodeView | undefined): ServerRole {
  return classifyNode({
    reader: node?.reader,
    isPrimary: node?.role === 'Promoted',
    isSynchronous: isStreaming(view, node) && isSynchronousStatus(getAttribute(view, node, 'dataStatus')),
  });
}

/**
 * Describes what a plan or a wait may expect of a node that starts as a standby. `primary` is named if the node
 * streams.
 */
export function describeExpectedFollowing(view: View, name: string, primary?: string): string {
  if (readNodeRole(view, findNode(view, name)) === 'delayed reader') return 'replays with its delay';
  return primary === undefined ? 'streams' : `streams from ${primary}`;
}

/** Returns the last line in the plan of a rewind or clone. */
export function describeRejoinEnd(view: View, name: string): string {
  const primary = getNodeName(findPrimaryNode(view));
  return readNodeRole(view, findNode(view, name)) === 'delayed reader'
    ? `${name} has the present data of ${primary}: the earlier data of its delay are lost, and the delay builds up again`
    : `${name} streams from ${primary}`;
}

/**
 * Returns true if commits wait when this standby stops: it is the synchronous one, or a quorum has no standby to spare.
 */
export function holdsUpCommits(view: View, name: string): boolean {
  const streaming = listStreamingSuccessors(view);
  const node = streaming.find((one) => one === findNode(view, name));
  if (view.parameters['rep_mode'] !== 'sync' || node === undefined) return false;
  const needed = Number(view.parameters['synchronous_standbys']) || 1;
  return readSyncState(view, node) === 'sync' || streaming.length <= needed;
}
