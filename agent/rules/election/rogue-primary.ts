// Decides whether a server that runs as a primary is the region's primary. A server is the region's primary only if
// Pacemaker's state or the node attributes record its promotion. Any other primary, such as one that was promoted by
// hand, is a rogue. docs/decisions/0013.
import type { ServerStatus } from '../../../lib/postgres/server/queries.ts';
import { listPeers } from '../../invocation.ts';
import type { RuleArguments } from '../../decision.ts';
import type { Reason } from '../../reasons.ts';
import type { Step } from '../../steps.ts';
import { isProbeWithoutQuorum } from '../sync/record-proof.ts';
import { findNode, readAttribute } from '../attributes.ts';
import { banThisNode, isElected, isPeerElected } from '../promotion-score.ts';
import {
  formatTimelineId,
  lockRoguePrimary,
  isPromotionOrdered,
  findNodePromotedAfterServer,
} from './timeline-record.ts';

const rogueLockCause = 'PGSQL.lock records a promotion outside the cluster';

/**
 * Returns why a running primary is a rogue, that is, was not promoted by the cluster; undefined if it is the region's
 * primary.
 */
export function findRogueReason(answer: ServerStatus, context: RuleArguments): Reason | undefined {
  const why = describeRogueCause(answer, context);
  return why === undefined ? undefined : { code: 'PROMOTED_BY_HAND', why };
}

function describeRogueCause(answer: ServerStatus, context: RuleArguments): string | undefined {
  const { snapshot, call } = context;
  const later = findNodePromotedAfterServer(answer, context);
  if (later !== undefined) return `${later} was promoted after this node`;
  // `rogueLock`: an earlier action has noted in PGSQL.lock that this server was promoted outside the cluster. That file
  // is checked before Pacemaker's role, because Pacemaker counts a node as promoted even after a failed promotion.
  if (snapshot.rogueLock === true) return rogueLockCause;
  return findNode(snapshot, call.node)?.role === 'Promoted' ? undefined : describeUnrecordedPromotion(answer, context);
}

/**
 * For a running primary that Pacemaker has not promoted, returns why it is a rogue. Returns undefined if the node
 * attributes show that it is the primary.
 */
function describeUnrecordedPromotion(answer: ServerStatus, context: RuleArguments): string | undefined {
  const promoted = findPromotedPeer(context);
  const isLatest = readDataStatus(context.call.node, context) === 'LATEST';
  if (promoted !== undefined && !(isLatest && readDataStatus(promoted, context) !== 'LATEST'))
    return `${promoted} is the primary`;
  const isKnown = isLatest || isPromotionUnfinished(context) || isFirstPrimary(answer, context);
  return isKnown ? undefined : 'no promotion of this node is recorded';
}

/**
 * Returns a reason if a probe cannot yet decide whether this running primary is still the region's primary. Without
 * quorum this node has only its own copy of the CIB, which may lack a later promotion.
 */
export function findNoQuorumReason({ snapshot, call }: RuleArguments): Reason | undefined {
  return isProbeWithoutQuorum(snapshot.cluster, call)
    ? { code: 'PROMOTED_BY_HAND', why: 'without quorum this node might have missed a later promotion of another node' }
    : undefined;
}

/**
 * Returns a reason if a probe finds a primary whose successor has been elected meanwhile. That promotion may have
 * started, although this node's copy of the CIB does not show it yet. It may also fail, so this server is not locked as
 * a rogue.
 */
export function findSuccessorReason({ senders }: ServerStatus, context: RuleArguments): Reason | undefined {
  const { snapshot, call } = context;
  if (!call.probe || isElected(context) || senders.length > 0) return undefined;
  const winner = listPeers(call).find(
    (peer) => findNode(snapshot, peer)?.online === true && isPeerElected(peer, context),
  );
  return winner === undefined
    ? undefined
    : { code: 'PROMOTED_BY_HAND', why: `${winner} has been elected in its place` };
}

/**
 * Returns true if this server is being promoted and the promotion is not recorded yet. The attribute `promoting` must
 * be set too, because PGSQL.lock may be left from an earlier promotion.
 */
function isPromotionUnfinished({ snapshot, call }: RuleArguments): boolean {
  return (
    isPromotionOrdered(snapshot) && readAttribute(snapshot, call, { node: call.node, key: 'promoting' }) !== undefined
  );
}

/**
 * For a primary that cannot be queried, returns why the CIB shows that the cluster has not promoted this server (a
 * rogue). Returns undefined if the CIB has no such sign.
 */
export function findRogueReasonInCib(context: RuleArguments): Reason | undefined {
  const why = context.snapshot.rogueLock === true ? rogueLockCause : describeRogueCauseInCib(context);
  return why === undefined ? undefined : { code: 'PROMOTED_BY_HAND', why };
}

function describeRogueCauseInCib(context: RuleArguments): string | undefined {
  const promoted = findPromotedPeer(context);
  const { snapshot, call } = context;
  const isRecordedPrimary =
    findNode(snapshot, call.node)?.role === 'Promoted' || readDataStatus(call.node, context) === 'LATEST';
  const isProbeWithRecord = call.probe && readDataStatus(call.node, context) !== undefined;
  if (isProbeWithRecord && !isRecordedPrimary) return 'no promotion of this node is recorded';
  return promoted === undefined || isRecordedPrimary ? undefined : `${promoted} is the primary`;
}

/**
 * For a primary that the cluster has not promoted (a rogue), returns the steps that set the promotion score -INFINITY
 * and write PGSQL.lock. The lock makes the next start compare this node's data with those of the region's primary.
 */
export function banRoguePrimary({ snapshot, call }: RuleArguments): readonly Step[] {
  return [...banThisNode({ snapshot, call }), ...lockRoguePrimary(snapshot)];
}

/** Returns the name of the other node that Pacemaker has promoted, if any. */
export function findPromotedPeer({ snapshot, call }: RuleArguments): string | undefined {
  return listPeers(call).find((peer) => findNode(snapshot, peer)?.role === 'Promoted');
}

function readDataStatus(node: string, { snapshot, call }: RuleArguments): string | undefined {
  return readAttribute(snapshot, call, { node, key: 'dataStatus' });
}

/**
 * Returns true if no promotion has ever been recorded, and the cluster has not started this server as a standby. The
 * agent then accepts a running primary as the region's primary, as the pgsql agent does.
 */
function isFirstPrimary(answer: ServerStatus, context: RuleArguments): boolean {
  const { snapshot, call } = context;
  const status = readAttribute(snapshot, call, { node: call.node, key: 'status' });
  if (readDataStatus(call.node, context) !== undefined || (status === 'HS:alone' && !snapshot.lock)) return false;
  const isRecorded = (node: string): boolean => {
    const timeline = readAttribute(snapshot, call, { node, key: 'timeline' });
    const isOwn = node === call.node && timeline === formatTimelineId(answer);
    return readDataStatus(node, context) === 'LATEST' || (timeline !== undefined && !isOwn);
  };
  return !Object.keys(snapshot.cluster?.nodes ?? {}).some(isRecorded);
}
