// Takes samples of the processes of a server that recovers or writes a checkpoint.
import type { RecoveryPhase } from '../../../meta/recovery-record.ts';
import { monotonicMs } from '../../host/clock.ts';
import { readProcessActivity, type ProcessActivity } from '../../host/processes/activity.ts';
import { listDescendants, readCommandLine, type Process } from '../../host/processes/processes.ts';
import { findChildByTitle } from '../server/children.ts';
import type { ServerStatus } from '../server/queries.ts';
import { hasWorked, type RecoverySample } from './advance.ts';

type ProcessSample = RecoverySample & { readonly phase: RecoveryPhase };

/**
 * Returns a sample; its `startup` is undefined if the server is not in recovery. `answer`: undefined if the server
 * gives none.
 */
export function sampleRecovery(postmaster: Process, isStandby: boolean, answer?: ServerStatus): ProcessSample {
  const said = { replayed: answer?.replayed, waitEvent: answer?.startupWait };
  const startup = findChildByTitle('startup', postmaster);
  if (startup === undefined)
    return { ...said, startup, checkpointer: undefined, commands: [], segment: undefined, phase: 'replay' };
  const checkpointer = isStandby ? undefined : findChildByTitle('checkpointer', postmaster);
  const commands = listDescendants(startup).map(readProcessActivity);
  const segment = / ([0-9A-F]{24})\b/.exec(readCommandLine(startup))?.[1];
  const phase = selectPhase({ commands, segment, ...said }, checkpointer);
  return {
    ...said,
    commands,
    segment,
    phase,
    startup: readProcessActivity(startup),
    checkpointer: checkpointer && readProcessActivity(checkpointer),
  };
}

function selectPhase(
  { commands, segment, replayed }: Pick<RecoverySample, 'commands' | 'segment' | 'replayed'>,
  checkpointer: Process | undefined,
): RecoveryPhase {
  if (checkpointer !== undefined && readCommandLine(checkpointer).includes('end-of-recovery')) return 'checkpoint';
  if (commands.length > 0) return 'archive';
  // The title lacks a segment after the replay too, but the server answers only once it has synced its files.
  return segment === undefined && replayed === undefined ? 'files' : 'replay';
}

const checkpointSampleMs = 500;

/**
 * Returns a function that tells whether the checkpointer has worked within the last `idleMs`. Call it often. The
 * function starts to watch at its first call, and until it has watched for `idleMs`, it returns true for any running
 * checkpointer.
 */
export function watchCheckpointer(postmaster: Process, idleMs: number): () => boolean {
  let last: ProcessActivity | undefined;
  let sampledAtMs = -Infinity;
  let workedAtMs = -Infinity;
  return () => {
    const nowMs = monotonicMs();
    if (nowMs - sampledAtMs >= checkpointSampleMs) {
      const checkpointer = findChildByTitle('checkpointer', postmaster);
      const now = checkpointer && readProcessActivity(checkpointer);
      if (last === undefined ? now !== undefined : hasWorked(last, now)) workedAtMs = nowMs;
      last = now;
      sampledAtMs = nowMs;
    }
    return nowMs - workedAtMs < idleMs;
  };
}
