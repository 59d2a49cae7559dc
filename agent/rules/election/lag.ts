// Limits the loss of a failover with asynchronous replication. Each monitor of the primary records its end of WAL in a
// node attribute. A standby must not be more than maximum_lag_on_failover bytes behind the last recorded value.
import { formatLsnDigits, selectLaterLsn, walPageBytes } from '../../../lib/postgres/wal/lsn.ts';
import type { ServerStatus } from '../../../lib/postgres/server/queries.ts';
import { listPeers, type AgentCall } from '../../invocation.ts';
import type { Reason } from '../../reasons.ts';
import type { Snapshot } from '../../snapshot.ts';
import type { Step } from '../../steps.ts';
import { needsRecordProof } from '../sync/record-proof.ts';
import { findNode, readAttribute, setAttribute } from '../attributes.ts';
import { formatTimelineId } from './timeline-record.ts';

/** Returns true if the parameter maximum_lag_on_failover applies. */
function isLagLimited(call: AgentCall): boolean {
  return call.parameters.rep_mode === 'async' && call.parameters.maximum_lag_on_failover > 0;
}

/**
 * Returns the steps that record the primary's end of WAL as an attribute of each standby. A transient attribute of the
 * primary's own node would not do, because Pacemaker deletes it when that node fails.
 */
export function recordPrimaryPosition(answer: ServerStatus, snapshot: Snapshot, call: AgentCall): readonly Step[] {
  if (!isLagLimited(call) || answer.written === undefined) return [];
  const value = formatLsnDigits(answer.written);
  return listPeers(call)
    .filter((node) => findNode(snapshot, node)?.online === true)
    .flatMap((node) => setAttribute(snapshot, call, { node, key: 'primaryLsn', value }));
}

/** Returns how many bytes of WAL a promotion of this standby may lose; undefined if that is unknown. */
function calculatePossibleLoss(answer: ServerStatus, snapshot: Snapshot, call: AgentCall): number | undefined {
  const reported = readAttribute(snapshot, call, { node: call.node, key: 'primaryLsn' });
  const own = selectLaterLsn(answer.received, answer.replayed);
  if (reported === undefined || own === undefined || !/^[0-9A-F]{16}$/.test(reported)) return undefined;
  return Math.max(0, Number(BigInt(`0x${reported}`) - own));
}

/**
 * Returns a reason if this standby is too far behind, and no administrator has accepted that loss; undefined otherwise.
 */
export function findExcessiveLag(answer: ServerStatus, snapshot: Snapshot, call: AgentCall): Reason | undefined {
  if (!isLagLimited(call)) return undefined;
  const bytes = calculatePossibleLoss(answer, snapshot, call);
  const limit = call.parameters.maximum_lag_on_failover;
  return bytes === undefined || bytes <= limit || bytes <= readAcceptedLoss(snapshot, call)
    ? undefined
    : { code: 'TOO_FAR_BEHIND', bytes, limit };
}

/**
 * Returns the loss, in bytes of WAL, that an administrator has accepted for a promotion of this node. Returns Infinity
 * for `all`, -1 if no loss is accepted.
 */
export function readAcceptedLoss(snapshot: Snapshot, call: AgentCall): number {
  const consent = readAttribute(snapshot, call, { node: call.node, key: 'acceptLoss' });
  if (consent === 'all') return Infinity;
  return /^\d{1,15}$/.test(consent ?? '') ? Number(consent) : -1;
}

/**
 * Returns true if this standby has the complete last record of the primary's WAL, which starts at `at`. The record is
 * complete if the standby has replayed it, or if the received WAL ends after `at` and not at a page boundary. The
 * reason: PostgreSQL splits a record between two messages only at a page boundary. So WAL that ends elsewhere ends with
 * a complete record.
 */
export function hasLastWalRecord({ received, replayed }: ServerStatus, at: string): boolean {
  if (replayed !== undefined && formatLsnDigits(replayed) > at) return true;
  return received !== undefined && formatLsnDigits(received) > at && received % walPageBytes !== 0n;
}

/**
 * Returns true if the primary of this standby's timeline has shut down cleanly, and the standby has that primary's last
 * WAL record. A promotion can proceed although the result is false: if the former primary is offline, or if an
 * administrator has accepted the loss.
 */
function hasWalOfLastPrimary(answer: ServerStatus, snapshot: Snapshot, call: AgentCall): boolean {
  return listPeers(call).some((node) => {
    const end = readAttribute(snapshot, call, { node, key: 'handover' });
    const timeline = readAttribute(snapshot, call, { node, key: 'timeline' });
    return end !== undefined && hasLastWalRecord(answer, end) && timeline === formatTimelineId(answer);
  });
}

/** Returns which part of the former primary's WAL this standby is known to have. */
export function classifyHolding(
  answer: ServerStatus,
  snapshot: Snapshot,
  call: AgentCall,
): 'all' | 'synchronous' | 'unknown' {
  if (hasWalOfLastPrimary(answer, snapshot, call)) return 'all';
  return needsRecordProof(call) && readAcceptedLoss(snapshot, call) < 0 ? 'synchronous' : 'unknown';
}

/** Returns what a promotion of this standby may lose, as text for the log. */
export function describePossibleLoss(answer: ServerStatus, snapshot: Snapshot, call: AgentCall): string {
  const holds = classifyHolding(answer, snapshot, call);
  if (holds === 'all') return 'with everything that its primary wrote before it shut down';
  if (holds === 'synchronous') return 'with every commit that was acknowledged';
  const bytes = calculatePossibleLoss(answer, snapshot, call);
  return bytes === undefined
    ? 'the loss is unknown, because the position of the former primary is not recorded (maximum_lag_on_failover)'
    : `${bytes} bytes behind the last recorded position of the former primary`;
}

/**
 * A consent to a loss was given for a region without a primary. The consent must not cover what this primary writes.
 */
export function withdrawPeerConsents(snapshot: Snapshot, call: AgentCall): readonly Step[] {
  if (snapshot.cluster === undefined) return [];
  return listPeers(call).flatMap((node) => setAttribute(snapshot, call, { node, key: 'acceptLoss', value: undefined }));
}
