// Decides whether this node is eligible for promotion: either the node attributes or a comparison of WAL must show that
// its data are complete. sync/record-proof.ts checks that no other node can be promoted at the same time.
import type { ServerStatus } from '../../../lib/postgres/server/queries.ts';
import { isSynchronousStatus } from '../../../meta/attributes.ts';
import { listPeers } from '../../invocation.ts';
import type { RuleArguments } from '../../decision.ts';
import type { Reason } from '../../reasons.ts';
import { findNode, readAttribute } from '../attributes.ts';
import { isEligibleDataStatus } from '../sync/standby-record.ts';
import { countNeededConfirmations } from '../sync/sync-names.ts';
import { readAcceptedLoss, findExcessiveLag, hasLastWalRecord } from './lag.ts';
import { readPublishedPosition } from './published-wal-end.ts';
import { findHistoryMismatch } from './timeline-record.ts';
import { hasAllPeerWal } from './wal-completeness.ts';
import { isReaderNode } from '../readers.ts';

/**
 * Returns why this node must not be promoted, whatever its promotion score; undefined if the node is eligible.
 * `findMissingDemotionWal` checks separately that this node has all WAL of a demoted primary.
 */
export function findPromotionRefusal(answer: ServerStatus, context: RuleArguments): Reason | undefined {
  if (isReaderNode(context.call.node, context)) return { code: 'READER' };
  return findIneligibility(answer, context) ?? findMissingNodesReason(context);
}

/** Returns why this node takes no part in an election, whatever its end of WAL; undefined if the node takes part. */
export function findIneligibility(answer: ServerStatus, { snapshot, call }: RuleArguments): Reason | undefined {
  if (hasAllPeerWal({ snapshot, call })) return undefined;
  const mismatch = findHistoryMismatch(answer, { snapshot, call });
  // If an administrator has accepted any loss (`--accept-loss all`), only a different system identifier still prevents
  // the promotion.
  if (readAcceptedLoss(snapshot, call) === Infinity) return mismatch?.code === 'FOREIGN_SYSTEM' ? mismatch : undefined;
  const dataStatus = readAttribute(snapshot, call, { node: call.node, key: 'dataStatus' });
  if (!isEligibleDataStatus(dataStatus, call)) return { code: 'OUT_OF_DATE', dataStatus: dataStatus ?? '' };
  return mismatch ?? findExcessiveLag(answer, snapshot, call);
}

/**
 * Returns a reason that names the nodes for which an election must wait; undefined if there are none. With
 * `synchronous_standbys`, an acknowledged commit may be on only some of the standbys. So an election needs enough
 * standbys that at least one of them has every acknowledged commit.
 */
export function findMissingNodesReason(context: RuleArguments): Reason | undefined {
  const { snapshot, call } = context;
  if (call.parameters.synchronous_standbys === 0 || readAcceptedLoss(snapshot, call) === Infinity) return undefined;
  const missing = hasAllPeerWal(context) ? [] : listAwaitedNodes(context);
  return missing.length === 0 ? undefined : { code: 'VOTERS_MISSING', nodes: missing.join(' ') };
}

/**
 * Returns the nodes that an election with quorum commit still waits for. The `voters` are the standbys whose
 * `data-status` is synchronous.
 */
function listAwaitedNodes(context: RuleArguments): readonly string[] {
  const { snapshot, call } = context;
  // A promotion of another node that has started and not finished (attribute `promoting`) may have recorded some
  // synchronous standbys as out of date. The attributes `data-status` then no longer show all standbys that may have
  // confirmed commits. So the election waits for that node.
  const promoting = listPeers(call).filter(
    (node) => readAttribute(snapshot, call, { node, key: 'promoting' }) !== undefined,
  );
  if (promoting.length > 0) return promoting;
  const readDataStatus = (node: string) => readAttribute(snapshot, call, { node, key: 'dataStatus' });
  const isPresent = (node: string) => node === call.node || readPublishedPosition(node, context) !== undefined;
  // If the last primary takes part, no other node is needed, because that node has every acknowledged commit.
  if (call.members.some((node) => readDataStatus(node) === 'LATEST' && isPresent(node))) return [];
  const voters = call.members.filter((node) => isSynchronousStatus(readDataStatus(node)));
  const enough = voters.length - countNeededConfirmations(voters.length, call) + 1;
  const absent = voters.filter((node) => !isPresent(node));
  return voters.length - absent.length >= enough ? [] : absent;
}

/**
 * The end of WAL of a primary that was demoted and shut down cleanly. The next primary must have all WAL up to this
 * point. `at`: 16 hexadecimal digits.
 */
export type Handover = { readonly node: string; readonly at: string };

/**
 * Returns the end of WAL of a demoted primary if this standby does not have all of that WAL. Returns undefined if the
 * standby has that WAL, or if an administrator has accepted the loss.
 */
export function findMissingDemotionWal(answer: ServerStatus, context: RuleArguments): Handover | undefined {
  const last = findLastDemotionWalEnd(context);
  return last === undefined || hasLastWalRecord(answer, last.at) || isLossAccepted(answer, last.at, context)
    ? undefined
    : last;
}

/** Returns the highest end of WAL that any online peer has published after its demotion. */
function findLastDemotionWalEnd({ snapshot, call }: RuleArguments): Handover | undefined {
  const ends = listPeers(call).flatMap((node): readonly Handover[] => {
    const at = readAttribute(snapshot, call, { node, key: 'handover' });
    return at === undefined || findNode(snapshot, node)?.online !== true ? [] : [{ node, at }];
  });
  return ends.find(({ at }) => ends.every((other) => other.at <= at));
}

function isLossAccepted({ replayed }: ServerStatus, end: string, { snapshot, call }: RuleArguments): boolean {
  const accepted = readAcceptedLoss(snapshot, call);
  return replayed === undefined
    ? accepted === Infinity
    : Math.max(0, Number(BigInt(`0x${end}`) - replayed)) <= accepted;
}
