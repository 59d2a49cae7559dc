// Decides when the agent reads the configuration files: before a server starts, or if replication has a problem. A
// monitor of a healthy server only looks for its include lines (lost-includes.ts).
import { getOwn } from '../../../lib/own-property.ts';
import { isReplicated, type AgentCall } from '../../invocation.ts';
import { getServerStatus, hasPromotedNode, type Snapshot } from '../../snapshot.ts';
import { readAttribute } from '../attributes.ts';
import { isArchiveUnresponsive } from './recovery-archive.ts';
import { hasUnloadedAwaitedSlots } from '../sync/logical-wait.ts';
import { hasUnloadedSyncNames } from '../sync/sync-names.ts';
import { holdsReplayBack } from './replay-delay.ts';

type SettingsReadCondition = (snapshot: Snapshot, call: AgentCall) => boolean;

const settingsReadConditions: Readonly<Record<string, SettingsReadCondition>> = {
  start: (snapshot, call) =>
    (isServerStopped(snapshot) || isArchiveUnresponsive('start', snapshot, call)) &&
    call.parameters.rep_mode !== 'none' &&
    snapshot.job?.state !== 'runs',
  // After a crash a demotion starts no server.
  demote: (snapshot, call) =>
    snapshot.cleanShutdown === true && isReplicated(call) && call.parameters.demote_to === 'standby',
  promote: (snapshot, call) =>
    isReplicated(call) &&
    (call.parameters.restart_on_promote ||
      isServerStopped(snapshot) ||
      isReplayPaused(snapshot) ||
      snapshot.slotFetch?.state === 'waiting' ||
      isArchiveUnresponsive('promote', snapshot, call)),
  monitor: (snapshot, call) =>
    !call.probe &&
    (isArchiveUnresponsive('promote', snapshot, call)
      ? call.parameters.rep_mode !== 'none'
      : isReplicated(call) && (hasReplicationProblem(snapshot, call) || isStandbyRestartDue(snapshot, call))),
};

export function needsConfiguredSettings(action: string, snapshot: Snapshot, call: AgentCall): boolean {
  return getOwn(settingsReadConditions, action)?.(snapshot, call) === true;
}

function isServerStopped({ postmaster }: Snapshot): boolean {
  return postmaster === undefined;
}

function isReplayPaused(snapshot: Snapshot): boolean {
  return getServerStatus(snapshot)?.pausedWith !== undefined;
}

/** Returns true if this monitor is about to restart a standby for `cfha restart` (../restart.ts). */
function isStandbyRestartDue(snapshot: Snapshot, call: AgentCall): boolean {
  const request = readAttribute(snapshot, call, { node: call.node, key: 'restart' }) ?? '';
  return (
    (getServerStatus(snapshot)?.inRecovery ?? snapshot.standbySignal) &&
    request.endsWith(` from ${String(snapshot.postmaster?.pid)}`)
  );
}

function hasReplicationProblem(snapshot: Snapshot, call: AgentCall): boolean {
  const answer = getServerStatus(snapshot);
  if (answer === undefined) return false;
  return answer.inRecovery
    ? isReplayPaused(snapshot) || (isRecordedDisconnected(snapshot, call) && !holdsReplayBack(answer))
    : hasUnloadedSyncNames(answer, snapshot, call) || hasUnloadedAwaitedSlots(answer, snapshot);
}

/**
 * Returns true if the primary has recorded this standby as disconnected, and an earlier monitor of this node has seen
 * that too (status HS:alone).
 */
export function isRecordedDisconnected(snapshot: Snapshot, call: AgentCall): boolean {
  const own = (key: 'dataStatus' | 'status') => readAttribute(snapshot, call, { node: call.node, key });
  return hasPromotedNode(snapshot) && own('dataStatus') === 'DISCONNECT' && own('status') === 'HS:alone';
}
