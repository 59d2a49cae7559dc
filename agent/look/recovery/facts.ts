// Adds to a snapshot how the server's recovery advances, or why the server has ended.
import { monotonicMs } from '../../../lib/host/clock.ts';
import { asServiceUser } from '../../../lib/host/files/as-owner.ts';
import type { Process } from '../../../lib/host/processes/processes.ts';
import { trackRecovery, type RecoverySample, type RecoveryTrack } from '../../../lib/postgres/recovery/advance.ts';
import { describeEndInLog } from '../../../lib/postgres/recovery/log-cause.ts';
import { sampleRecovery } from '../../../lib/postgres/recovery/sample.ts';
import { getStartupPid, listStallCauses } from '../../../lib/postgres/recovery/stall-cause.ts';
import { measureWalFrom } from '../../../lib/postgres/recovery/wal-left.ts';
import { measureRestoreCommandMs } from '../../../lib/postgres/server/children.ts';
import type { LogMark } from '../../../lib/postgres/server/server-log.ts';
import type { ActionContext } from '../../context.ts';
import { findRecoveryFailure, needsRecoveryFacts } from '../../rules/recovery/progress.ts';
import { getServerStatus, type ServerOrder, type Snapshot } from '../../snapshot.ts';
import { addDiskCause, readServerLog } from './cause.ts';

/**
 * What one action remembers between its snapshots. `logMark`: the end of the log before this action has started the
 * server.
 */
export type RecoveryMemory = { order?: ServerOrder; logMark?: LogMark; track?: RecoveryTrack; watchedSinceMs?: number };

type RecoveryLook = { readonly context: ActionContext; readonly memory: RecoveryMemory };

export function addRecoveryFacts(seen: Snapshot, postmaster: Process | undefined, look: RecoveryLook): Snapshot {
  const { context, memory } = look;
  const { action, call } = context;
  const snapshot = memory.order === undefined ? seen : { ...seen, order: memory.order };
  if (postmaster !== undefined)
    return needsRecoveryFacts(action, { snapshot, call }) ? addProgress(snapshot, postmaster, look) : snapshot;
  const isExpectedToRun = action === 'promote' || (action === 'monitor' && !call.probe && snapshot.job === undefined);
  return isExpectedToRun
    ? { ...snapshot, cause: addDiskCause(describeEndInLog(readServerLog(context, undefined)), context) }
    : snapshot;
}

function addProgress(seen: Snapshot, postmaster: Process, look: RecoveryLook): Snapshot {
  const { context, memory } = look;
  const answer = getServerStatus(seen);
  const sample = sampleRecovery(postmaster, seen.standbySignal, answer);
  if (sample.startup === undefined && answer === undefined) return seen;
  const recovery = {
    pid: getStartupPid(sample),
    phase: sample.phase,
    bytesLeft: measureBytesLeft(seen, sample, context),
    idleMs: measureIdleMs(sample, memory),
  };
  const snapshot = { ...seen, recovery, restoringMs: measureWatchedRestoreMs(postmaster, memory) };
  return findRecoveryFailure({ snapshot, call: context.call }) === undefined
    ? snapshot
    : { ...snapshot, cause: findStallCause(sample, look) };
}

/**
 * A restore_command that is older than this action may still copy, so it counts as hanging only after a moment's watch.
 */
function measureWatchedRestoreMs(postmaster: Process, memory: RecoveryMemory): number | undefined {
  memory.watchedSinceMs ??= monotonicMs();
  return monotonicMs() - memory.watchedSinceMs < minWatchMs ? undefined : measureRestoreCommandMs(postmaster);
}

const minWatchMs = 2000;

function measureIdleMs(sample: RecoverySample, memory: RecoveryMemory): number | undefined {
  const nowMs = monotonicMs();
  memory.track = trackRecovery(memory.track, sample, nowMs);
  return memory.track.advancedAtMs === undefined ? undefined : nowMs - memory.track.advancedAtMs;
}

function measureBytesLeft(
  seen: Snapshot,
  { segment, replayed }: RecoverySample,
  context: ActionContext,
): number | undefined {
  const received = getServerStatus(seen)?.received;
  if (received !== undefined && replayed !== undefined && received >= replayed) return Number(received - replayed);
  if (segment === undefined) return undefined;
  return asServiceUser(context.user, () => measureWalFrom(segment, context.call.parameters.pgdata));
}

function findStallCause(sample: RecoverySample, { context, memory }: RecoveryLook): string {
  return addDiskCause(listStallCauses(sample, readServerLog(context, memory.logMark)).join('; '), context);
}
