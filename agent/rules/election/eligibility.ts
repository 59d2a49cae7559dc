// Decides whether this node is eligible for promotion: either the records or a comparison of WAL must show that its data are complete.
// Whether another node may be promoted at the same time is decided in sync/record-proof.ts.
import { formatLsnDigits } from '../../../lib/postgres/wal/lsn.ts';
import type { ServerStatus } from '../../../lib/postgres/server/queries.ts';
import { isSynchronousStatus } from '../../../meta/attributes.ts';
import { listPeers } from '../../invocation.ts';
import type { RuleArguments } from '../../decision.ts';
import type { Reason } from '../../reasons.ts';
import { findNode, readAttribute } from '../attributes.ts';
import { isEligibleRecord } from '../sync/standby-record.ts';
import { countNeededConfirmations } from '../sync/sync-names.ts';
import { readAcceptedLoss, findExcessiveLag } from './lag.ts';
import { readPublishedPosition } from './published-wal-end.ts';
import { findHistoryMismatch } from './timeline-record.ts';
import { hasAllMemberWal } from './wal-completeness.ts';

/**
 * Returns why this node may not be promoted, whatever its score; undefined if the node is eligible. `findMissingHandover` checks separately
 * that this node has all WAL of a demoted primary.
 */
export function findPromotionRefusal(answer: ServerStatus, context: RuleArguments): Reason | undefined {
  return findIneligibility(answer, context) ?? findMissingVoters(context);
}

/** Returns why this node takes no part in an election, whatever its end of WAL; undefined if the node takes part. */
export function findIneligibility(answer: ServerStatus, { snapshot, call }: RuleArguments): Reason | undefined {
  if (hasAllMemberWal({ snapshot, call })) return undefined;
  const mismatch = findHistoryMismatch(answer, { snapshot, call });
  // The administrator's consent overrides every record, but cannot make the data of another system part of this cluster.
  if (readAcceptedLoss(snapshot, call) === Infinity) return mismatch?.code === 'FOREIGN_SYSTEM' ? mismatch : undefined;
  const dataStatus = readAttribute(snapshot, call, { node: call.node, key: 'dataStatus' });
  if (!isEligibleRecord(dataStatus, call)) return { code: 'OUT_OF_DATE', dataStatus: dataStatus ?? '' };
  return mismatch ?? findExcessiveLag(answer, snapshot, call);
}

/**
 * Returns the nodes for which an election has to wait; undefined if none. With `synchronous_standbys`, a commit is only on some standbys.
 * So an election needs enough standbys that at least one of them has every acknowledged commit.
 */
export function findMissingVoters(context: RuleArguments): Reason | undefined {
  const { snapshot, call } = context;
  if (call.parameters.synchronous_standbys === 0 || readAcceptedLoss(snapshot, call) === Infinity) return undefined;
  const missing = hasAllMemberWal(context) ? [] : listMissingVoters(context);
  return missing.length === 0 ? undefined : { code: 'VOTERS_MISSING', nodes: missing.join(' ') };
}

function listMissingVoters(context: RuleArguments): readonly string[] {
  const { snapshot, call } = context;
  // A promotion that has started has recorded some of these nodes as out of date, so the remaining records prove nothing.
  const promoting = listPeers(call).filter(
    (node) => readAttribute(snapshot, call, { node, key: 'promoting' }) !== undefined,
  );
  if (promoting.length > 0) return promoting;
  const readDataStatus = (node: string) => readAttribute(snapshot, call, { node, key: 'dataStatus' });
  const isPresent = (node: string) => node === call.node || readPublishedPosition(node, context) !== undefined;
  // The last primary has every acknowledged commit.
  if (call.members.some((node) => readDataStatus(node) === 'LATEST' && isPresent(node))) return [];
  const voters = call.members.filter((node) => isSynchronousStatus(readDataStatus(node)));
  const enough = voters.length - countNeededConfirmations(voters.length, call) + 1;
  const absent = voters.filter((node) => !isPresent(node));
  return voters.length - absent.length >= enough ? [] : absent;
}

/** The end of WAL of a primary that was demoted and shut down cleanly. `at`: 16 hexadecimal digits. */
export type Handover = { readonly node: string; readonly at: string };

/**
 * Returns the end of WAL of a demoted primary if this standby does not have all of that WAL. Returns undefined if the standby has that WAL,
 * or if an administrator has accepted the loss.
 */
export function findMissingHandover(answer: ServerStatus, context: RuleArguments): Handover | undefined {
  const last = findLastHandover(context);
  return last === undefined || hasLastRecord(answer, last.at) || isLossAccepted(answer, last.at, context)
    ? undefined
    : last;
}

/** Returns the highest end of WAL that any online peer has published after its demotion. */
function findLastHandover({ snapshot, call }: RuleArguments): Handover | undefined {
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

const walPageBytes = 8192n;

/**
 * Returns true if this standby has the complete last record of the primary's WAL, which starts at `at`. The record is complete if the
 * standby has replayed the record, or has received more than its start. PostgreSQL sends WAL up to the end of a record or, within a long
 * record, up to the end of a page.
 */
function hasLastRecord({ received, replayed }: ServerStatus, at: string): boolean {
  if (replayed !== undefined && formatLsnDigits(replayed) > at) return true;
  return received !== undefined && formatLsnDigits(received) > at && received % walPageBytes !== 0n;
}
