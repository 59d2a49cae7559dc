// What the standbys of a region are good for, by their roles. Pure.
import { isSynchronousStatus } from '../../meta/attributes.ts';
import {
  findPrimaryNode,
  getAttribute,
  getNodeName,
  isStreaming,
  type NodeView,
  type View,
} from './cib/region-view.ts';
import { getReplayDelaySeconds, isReader } from './node-roles.ts';
import type { NodeRecord } from './status-record.ts';

/** Returns the primary, and the nodes whose role lets them replace it. */
export function listPromotableNodes({ nodes }: View): readonly NodeView[] {
  return nodes.filter((node) => !isReader(node));
}

/** Returns the standbys that stream, without readers. A node that was a reader counts once the primary has recorded it again. */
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

/** Returns true if a standby streams, or is a delayed reader on time. That one connects only when it has no other WAL left. */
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
