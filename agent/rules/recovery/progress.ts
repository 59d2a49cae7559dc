// Judges the progress of a recovery, and keeps it in the node attribute `recovery`.
import {
  formatRecoveryRecord,
  parseRecoveryRecord,
  recoveryPhases,
  type RecoveryPurpose,
  type RecoveryRecord,
} from '../../../meta/recovery-record.ts';
import type { RuleArguments } from '../../decision.ts';
import { isReplicated, type AgentCall } from '../../invocation.ts';
import type { Reason } from '../../reasons.ts';
import {
  classifyServer,
  findPromotedNode,
  getServerStatus,
  type RecoveryProgress,
  type Snapshot,
} from '../../snapshot.ts';
import type { Step } from '../../steps.ts';
import { findNode, readAttribute, setOwnAttribute } from '../attributes.ts';
import { isPromotionOrdered } from '../election/timeline-record.ts';

export function readRecoveryRecord(node: string, { snapshot, call }: RuleArguments): RecoveryRecord | undefined {
  return parseRecoveryRecord(readAttribute(snapshot, call, { node, key: 'recovery' }));
}

/** Returns true if Pacemaker counts the server of a node as running, although it still recovers. */
export function isNodeRecovering(node: string, context: RuleArguments): boolean {
  return findNode(context.snapshot, node)?.role !== undefined && readRecoveryRecord(node, context) !== undefined;
}

/**
 * Returns true if a promotion of this node has passed all checks, in this action or an earlier one, and is not recorded
 * as finished.
 */
export function isPromotionUnderWay(action: string, context: RuleArguments): boolean {
  const { snapshot, call } = context;
  if (action === 'promote') return snapshot.order !== undefined;
  if (action !== 'monitor' || !isPromotionOrdered(snapshot)) return false;
  return readAttribute(snapshot, call, { node: call.node, key: 'promoting' }) !== undefined && hasPromotedRole(context);
}

/**
 * Returns true if Pacemaker has promoted this node. A cleanup makes Pacemaker forget the role, which the record then
 * replaces.
 */
export function hasPromotedRole(context: RuleArguments): boolean {
  const { snapshot, call } = context;
  const promoted = findPromotedNode(snapshot);
  if (promoted !== undefined || findNode(snapshot, call.node)?.role !== undefined) return promoted === call.node;
  const purpose = readRecoveryRecord(call.node, context)?.purpose;
  return purpose === 'promotion' || (purpose === 'restart' && !snapshot.standbySignal);
}

/** Returns true if the action waits for the end of a recovery. */
export function needsRecoveryFacts(action: string, context: RuleArguments): boolean {
  const state = classifyServer(context.snapshot);
  // A server with hot_standby=off has the status `standby`. Such a server never answers, however far it replays.
  if (state === 'starting')
    return ['start', 'promote', 'monitor'].includes(action) && context.snapshot.postmaster?.status !== 'standby';
  return !['primary', 'stopping', 'stopped'].includes(state) && isPromotionUnderWay(action, context);
}

/** Returns true if this action has seen an advance, at most half of its timeout ago. */
export function isAdvancing({ recovery }: Pick<Snapshot, 'recovery'>, call: AgentCall): boolean {
  return recovery?.idleMs !== undefined && recovery.idleMs < call.timeoutMs / 2;
}

/** Returns true if the action has just enough time left to write its attributes. */
export function isTimeUp({ snapshot, call }: RuleArguments): boolean {
  return snapshot.remainingMs <= calculateReserveMs(call);
}

const calculateReserveMs = (call: AgentCall): number => Math.min(6000, call.timeoutMs / 5);

/**
 * After a crash of one of its processes, PostgreSQL begins the recovery again. Each attempt advances, but none may ever
 * end.
 */
const maxAttempts = 3;

/** Returns why the recovery counts as failed; undefined while it advances, or may still do so within this action. */
export function findRecoveryFailure(context: RuleArguments): Reason | undefined {
  const { snapshot, call } = context;
  const { recovery, cause = '' } = snapshot;
  if (recovery === undefined) return undefined;
  if (countAttempts(recovery, readRecoveryRecord(call.node, context)) > maxAttempts)
    return { code: 'RECOVERY_REPEATS', cause };
  // A server that was started late in the action gets half of the reserve to show an advance.
  return snapshot.remainingMs <= calculateReserveMs(call) / 2 && !isAdvancing(snapshot, call)
    ? { code: 'RECOVERY_STALLED', cause, phase: describePhase(recovery, snapshot) }
    : undefined;
}

/**
 * PostgreSQL removes standby.signal when it has replayed all WAL. A server that answers without that file is past its
 * replay.
 */
function describePhase({ phase }: RecoveryProgress, snapshot: Snapshot): string {
  const hasReplayed = phase === 'replay' && !snapshot.standbySignal && getServerStatus(snapshot) !== undefined;
  return hasReplayed ? 'ending its recovery' : recoveryPhases[phase];
}

function countAttempts({ pid }: RecoveryProgress, last: RecoveryRecord | undefined): number {
  return last === undefined ? 1 : last.attempt + (last.pid === pid ? 0 : 1);
}

/** Returns the time between two writes of the record. Each write makes Pacemaker calculate a new transition. */
export const calculateRecordIntervalMs = (call: AgentCall): number => Math.min(5000, call.timeoutMs / 4);

/**
 * Returns the step that writes the record, if there is none for this purpose, or if the recovery has advanced since an
 * old one.
 */
export function recordRecovery(purpose: RecoveryPurpose, context: RuleArguments): readonly Step[] {
  const { snapshot, call } = context;
  const { recovery, nowMs } = snapshot;
  if (recovery === undefined || !isReplicated(call)) return [];
  const last = readRecoveryRecord(call.node, context);
  if (last?.purpose === purpose && !isRecordOutdated(last, context)) return [];
  const { phase, pid } = recovery;
  const at = Math.floor(nowMs / 1000);
  const record = { purpose, phase, pid, at, attempt: countAttempts(recovery, last), ...measureWal(recovery, last, at) };
  return setOwnAttribute(snapshot, call, { key: 'recovery', value: formatRecoveryRecord(record) });
}

function isRecordOutdated({ at }: RecoveryRecord, { snapshot, call }: RuleArguments): boolean {
  const intervalMs = calculateRecordIntervalMs(call);
  // The clock may have jumped back.
  return Math.abs(snapshot.nowMs - at * 1000) >= intervalMs && (snapshot.recovery?.idleMs ?? Infinity) < intervalMs;
}

/**
 * The rate is the average since the largest amount, because a server that does not answer shows only whole segments.
 */
export function measureWal(
  recovery: Pick<RecoveryProgress, 'pid' | 'bytesLeft'>,
  last: RecoveryRecord | undefined,
  at: number,
): Pick<RecoveryRecord, 'bytesLeft' | 'totalBytes' | 'since'> {
  const bytesLeft = recovery.bytesLeft ?? 0;
  return last?.pid === recovery.pid && bytesLeft > 0 && bytesLeft <= last.totalBytes
    ? { bytesLeft, totalBytes: last.totalBytes, since: last.since }
    : { bytesLeft, totalBytes: bytesLeft, since: at };
}
