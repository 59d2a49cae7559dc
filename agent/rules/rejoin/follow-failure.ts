// Decides whether a running standby needs a rewind or clone before it can stream from the primary again. The agent
// restarts such a standby if the parameter rejoin or an administrator allows that repair. The start then rewinds or
// clones the data (rejoin.ts).
import { isReplicated, type AgentCall } from '../../invocation.ts';
import type { Reason } from '../../reasons.ts';
import { getServerStatus, type Snapshot } from '../../snapshot.ts';
import { readAttribute } from '../attributes.ts';
import { describeEvidence } from './divergence.ts';
import {
  readAllowedRejoinMethods,
  findCloneObstacle,
  findMissingWalError,
  mayNeedBaseBackup,
  chooseRejoinMethod,
} from './rejoin.ts';
import { holdsReplayBack } from '../settings/replay-delay.ts';
import { hasWorkingPrimary } from './lost-primary.ts';

/**
 * Returns true if this node must compare its data with the primary's: this standby does not stream, and a rejoin is
 * allowed. The comparison takes a second or two.
 */
export function needsStandbyDivergenceCheck(action: string, snapshot: Snapshot, call: AgentCall): boolean {
  const isRecurringMonitor = action === 'monitor' && !call.probe && isReplicated(call);
  return (
    isRecurringMonitor &&
    !holdsReplayBack(getServerStatus(snapshot)) &&
    isRecordedAsNotStreaming(snapshot, call) &&
    !awaitsPromotionNotification(snapshot, call) &&
    readAllowedRejoinMethods({ snapshot, call }).methods.length > 0
  );
}

/**
 * The virtual IP starts only after all nodes have had the notification post-promote, which waits for a running monitor.
 * So a monitor that asks the primary before then keeps all clients waiting until its time limit. That notification
 * deletes a standby's `baseline`.
 */
function awaitsPromotionNotification(snapshot: Snapshot, call: AgentCall): boolean {
  return (
    Object.values(snapshot.cluster?.nodes ?? {}).some(({ isJustPromoted }) => isJustPromoted === true) &&
    readAttribute(snapshot, call, { node: call.node, key: 'baseline' }) !== undefined
  );
}

/**
 * Returns true if the primary has recorded that this standby does not stream. Such a standby is in one of two states:
 * - Disconnected: it still has no WAL receiver. The attribute `status` must be HS:alone, so an earlier monitor has seen
 *   the same.
 * - Idle: its WAL receiver has reached the end of a former timeline and stays connected. The primary reports the state
 *   `startup`. A standby with WAL beyond the start of the primary's timeline never leaves that state
 *   (`WalRcvWaitForStartPosition` in walreceiver.c). An abandoned sender has the same state, and hides a disconnected
 *   standby (lib/postgres/server/senders.ts).
 */
function isRecordedAsNotStreaming(snapshot: Snapshot, call: AgentCall): boolean {
  const own = (key: 'dataStatus' | 'status') => readAttribute(snapshot, call, { node: call.node, key });
  const answer = getServerStatus(snapshot);
  if (answer?.inRecovery !== true || !hasWorkingPrimary(snapshot)) return false;
  if (own('dataStatus')?.startsWith('STARTUP|') === true) return true;
  return !answer.walReceiver && own('dataStatus') === 'DISCONNECT' && own('status') === 'HS:alone';
}

/** Why a standby cannot stream from the primary. `restart`: true if a restart would rewind or clone the standby. */
export type FollowFailure = { readonly restart: boolean; readonly because: Reason };

/** Returns why this standby cannot stream from the primary with its present data; undefined if no reason is known. */
export function findFollowFailure(snapshot: Snapshot, call: AgentCall): FollowFailure | undefined {
  const { evidence } = snapshot;
  const { methods } = readAllowedRejoinMethods({ snapshot, call });
  if (evidence?.verdict === 'diverged' && chooseRejoinMethod(evidence, methods, snapshot) !== undefined)
    return { restart: true, because: { code: 'CANNOT_FOLLOW', why: describeEvidence(evidence) } };
  const message = findMissingWalError(snapshot, call);
  if (message === undefined) return undefined;
  // The standby still answers queries, so the agent does not stop it for a base backup that would then be refused.
  return mayNeedBaseBackup(snapshot, call) && findCloneObstacle(snapshot) === undefined
    ? { restart: true, because: { code: 'CANNOT_FOLLOW', why: `the primary reports: ${message}` } }
    : { restart: false, because: { code: 'WAL_GONE', message } };
}
