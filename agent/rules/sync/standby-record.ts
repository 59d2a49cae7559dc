// Sets the node attributes in which the primary records one standby: `data-status` (whether its data are up to date),
// the promotion score, and `status`.
import { listPeers, type AgentCall } from '../../invocation.ts';
import type { RuleArguments } from '../../decision.ts';
import type { Step } from '../../steps.ts';
import { findNode, setAttribute, readAttribute } from '../attributes.ts';
import { banPeer, isCandidate, setStandbyScore } from '../promotion-score.ts';
import { isSynchronousStatus } from '../../../meta/attributes.ts';

/** Returns the attribute `status` for a standby with this data status; undefined if the attribute must not change. */
export function selectStandbyStatus(dataStatus: string): string | undefined {
  switch (dataStatus) {
    case 'STREAMING|SYNC':
    case 'STREAMING|QUORUM':
      return 'HS:sync';
    case 'STREAMING|ASYNC':
    case 'STREAMING|READER':
      return 'HS:async';
    case 'STREAMING|POTENTIAL':
      return 'HS:potential';
    case 'DISCONNECT':
      return undefined;
    default:
      return 'HS:connected';
  }
}

/**
 * Returns true if a node with this data status is allowed to be elected. Eligible are the last primary, synchronous
 * standbys, nodes without a data status and, in asynchronous mode, standbys recorded as streaming.
 */
export function isEligibleDataStatus(dataStatus: string | undefined, call: Pick<AgentCall, 'parameters'>): boolean {
  const good = [undefined, '', 'LATEST', 'STREAMING|SYNC', 'STREAMING|QUORUM'];
  return [...good, ...(call.parameters.rep_mode === 'async' ? ['STREAMING|ASYNC'] : [])].includes(dataStatus);
}

/** Returns true if a node is recorded as a synchronous standby, whose WAL counts in an election. */
export function isSynchronousNode(node: string, { snapshot, call }: RuleArguments): boolean {
  return isSynchronousStatus(readAttribute(snapshot, call, { node, key: 'dataStatus' }));
}

/** Returns the steps that record the data status, the promotion score and the status of a standby. */
export function recordStandby(peer: string, dataStatus: string, { snapshot, call }: RuleArguments): readonly Step[] {
  const status = selectStandbyStatus(dataStatus);
  const voters = countSynchronousAfterChange(peer, dataStatus, { snapshot, call });
  return [
    ...(findNode(snapshot, peer) === undefined
      ? []
      : setAttribute(snapshot, call, { node: peer, key: 'dataStatus', value: dataStatus, must: true })),
    ...setStandbyScore(peer, { dataStatus, voters }, { snapshot, call }),
    ...(status === undefined ? [] : setPeerStatus(peer, status, { snapshot, call })),
  ];
}

/** Returns how many standbys would be recorded as synchronous if `peer` had this data status. */
export function countSynchronousAfterChange(
  peer: string,
  dataStatus: string,
  { snapshot, call }: RuleArguments,
): number {
  const others = listPeers(call).filter((node) => node !== peer);
  const voting = others.filter((node) => isSynchronousNode(node, { snapshot, call }));
  return voting.length + (isSynchronousStatus(dataStatus) ? 1 : 0);
}

/**
 * Returns the step that sets another node's attribute `status`; none if that node is offline, or its status is STOP or
 * UNKNOWN.
 */
function setPeerStatus(peer: string, status: string, { snapshot, call }: RuleArguments): readonly Step[] {
  const current = readAttribute(snapshot, call, { node: peer, key: 'status' });
  const isLeftToPeer = current === 'STOP' || current === 'UNKNOWN' || findNode(snapshot, peer)?.online !== true;
  return isLeftToPeer ? [] : setAttribute(snapshot, call, { node: peer, key: 'status', value: status });
}

/**
 * Returns the steps that record every other node as out of date. After a promotion, no other node has the latest data
 * until it streams from the new primary.
 */
export function disqualifyPeers({ snapshot, call }: RuleArguments): readonly Step[] {
  return listPeers(call).flatMap((peer) => [
    ...(findNode(snapshot, peer) === undefined
      ? []
      : setAttribute(snapshot, call, { node: peer, key: 'dataStatus', value: 'DISCONNECT', must: true })),
    ...banPeer(peer, { snapshot, call }),
    ...setAttribute(snapshot, call, { node: peer, key: 'syncPoint', value: undefined }),
    ...setAttribute(snapshot, call, { node: peer, key: 'promoting', value: undefined }),
  ]);
}

/**
 * Returns the steps that withdraw the candidates of asynchronous mode, after rep_mode has changed to sync. Pacemaker
 * would promote such a standby, and its agent would refuse. A restart resets the score, but Pacemaker restarts no
 * instance whose last action was a demotion. The record changes too, because a monitor with the former parameters may
 * still hold an election there.
 */
export function withdrawAsyncCandidates({ snapshot, call }: RuleArguments): readonly Step[] {
  const isAsync = (node: string) => readAttribute(snapshot, call, { node, key: 'dataStatus' }) === 'STREAMING|ASYNC';
  return listPeers(call)
    .filter((node) => call.parameters.rep_mode === 'sync' && isAsync(node) && isCandidate(node, { snapshot, call }))
    .flatMap((node) => [
      ...setAttribute(snapshot, call, { node, key: 'dataStatus', value: 'DISCONNECT' }),
      ...banPeer(node, { snapshot, call }),
    ]);
}
