// Decides how long a site waits for the recovery of its PostgreSQL.
import { trackRecovery, type RecoverySample, type RecoveryTrack } from '../../lib/postgres/recovery/advance.ts';
import type { Lsn } from '../../lib/postgres/wal/lsn.ts';

/** `says`: the progress of a recovery that advances; otherwise what is known about the cause. */
export type RecoveryReport = { readonly advances: boolean; readonly says: string };

export type RecoveryWait = {
  /**
   * After this position, the pauses of the replay add up. A standby that cannot stream would otherwise be awaited for
   * ever, because it advances with each segment that the primary archives.
   */
  readonly goal: Lsn | undefined;
  readonly track: RecoveryTrack | undefined;
  readonly isRunning: boolean;
  readonly startupPids: readonly number[];
  /** The time of the last sample. */
  readonly atMs: number;
  readonly idleMs: number;
};

export const standstillSeconds = 60;
/**
 * After a crash of one of its processes, PostgreSQL begins the recovery again. Each attempt advances, but none may ever
 * end.
 */
const maxAttempts = 3;

export function beginRecoveryWait(atMs: number, goal: Lsn | undefined): RecoveryWait {
  return { goal, track: undefined, isRunning: false, startupPids: [], atMs, idleMs: 0 };
}

/** `sample` is undefined if the server does not run. */
export function continueRecoveryWait(
  wait: RecoveryWait,
  sample: RecoverySample | undefined,
  atMs: number,
): RecoveryWait {
  const idle = { ...wait, atMs, idleMs: wait.idleMs + atMs - wait.atMs, isRunning: sample !== undefined };
  if (sample === undefined) return idle;
  const track = trackRecovery(wait.track, sample, atMs);
  const startupPids = [...new Set(wait.startupPids.concat(sample.startup?.pid ?? []))];
  if (track.advancedAtMs !== atMs) return { ...idle, track, startupPids };
  return { ...idle, track, startupPids, idleMs: mayHaveReachedGoal(wait, sample) ? wait.idleMs : 0 };
}

const mayHaveReachedGoal = ({ goal }: RecoveryWait, { replayed }: RecoverySample): boolean =>
  goal !== undefined && (replayed ?? goal) >= goal;

/**
 * Returns why the wait ends without success; undefined if it continues. A server that has not been seen yet may be
 * about to start.
 */
export function findWaitFailure({ track, isRunning, startupPids, idleMs }: RecoveryWait): string | undefined {
  if (!isRunning && track !== undefined) return 'PostgreSQL has ended';
  if (startupPids.length > maxAttempts) return `the recovery has crashed ${maxAttempts} times`;
  if (idleMs < standstillSeconds * 1000) return undefined;
  return isRunning ? `the recovery has not advanced for ${standstillSeconds} s` : 'PostgreSQL does not run';
}
