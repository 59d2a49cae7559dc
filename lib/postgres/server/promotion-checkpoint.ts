// Waits for the first checkpoint of a primary after its promotion. Until that checkpoint, the primary's pg_control has
// the previous timeline. pg_rewind up to version 15 reads the timeline from pg_control (getTimelineHistory and
// minRecoveryPointTLI in src/bin/pg_rewind/pg_rewind.c). A former primary that is rewound before that checkpoint cannot
// start afterwards.
// https://www.postgresql.org/docs/15/app-pgrewind.html, "Notes".
import { setTimeout as sleep } from 'node:timers/promises';
import { OperationalError, type Argv, type Result } from '../../host/processes/exec.ts';
import type { ServiceClient } from '../client/libpq/service-file.ts';

/**
 * Returns the command that prints the primary's present timeline and the timeline in its pg_control. `service`: the
 * entry of a libpq service file for an SQL connection to the primary.
 */
function queryTimelinesArgv(psql: string, service: string): Argv {
  const sql =
    "select ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int || ' ' || timeline_id from pg_control_checkpoint()";
  return [psql, '-XAtq', '-d', `service=${service}`, '-c', sql];
}

/**
 * Returns the command that runs a checkpoint, which needs the role pg_checkpoint. PostgreSQL spreads its own checkpoint
 * after a promotion over minutes; this command finishes one at full speed.
 */
function checkpointArgv(psql: string, service: string): Argv {
  return [psql, '-XAtq', '-d', `service=${service}`, '-c', 'checkpoint'];
}

/**
 * Returns true if the output of `queryTimelinesArgv` shows that the primary's pg_control has the present timeline.
 * Throws `OperationalError`.
 */
export function isTimelineInControlFile({ code, stdout, stderr, failure }: Result): boolean {
  const [, written, recorded] = /^(\d+) (\d+)$/.exec(stdout.trim()) ?? [];
  if (code !== 0 || written === undefined || recorded === undefined)
    throw new OperationalError(
      `the primary did not report its timeline: ${failure ?? stderr.trim().split('\n')[0] ?? ''}`,
    );
  return Number(recorded) >= Number(written);
}

/**
 * From version 16 on, pg_rewind also reads the timeline that the promotion itself has recorded. An unknown version
 * needs the checkpoint.
 */
export const needsCheckpointForRewind = (major = 0): boolean => major < 16;

type CheckpointWaitOptions = {
  readonly psql: string;
  /** Returns the remaining time in ms. */
  readonly left: () => number;
  readonly pause?: (ms: number) => Promise<void>;
};

async function isRecorded(
  primary: Pick<ServiceClient, 'run'>,
  { psql, left }: CheckpointWaitOptions,
): Promise<boolean> {
  return isTimelineInControlFile(
    await primary.run(queryTimelinesArgv(psql, 'database'), { timeoutMs: Math.min(10_000, left()) }),
  );
}

/** Returns true if the primary has had its checkpoint already, and otherwise requests it. Throws `OperationalError`. */
export async function requestCheckpoint(
  primary: Pick<ServiceClient, 'run'>,
  options: CheckpointWaitOptions,
): Promise<boolean> {
  if (await isRecorded(primary, options)) return true;
  await primary.run(checkpointArgv(options.psql, 'database'), { timeoutMs: options.left() });
  return false;
}

/**
 * Waits until the primary has run a checkpoint since its promotion, which pg_rewind needs. Throws `OperationalError` at
 * the time limit; a later call may succeed.
 */
export async function waitForCheckpoint(
  primary: Pick<ServiceClient, 'run'>,
  { psql, left, pause = sleep }: CheckpointWaitOptions,
): Promise<void> {
  if (await requestCheckpoint(primary, { psql, left })) return;
  // If the request was refused, the loop waits for a regular checkpoint.
  while (!(await isRecorded(primary, { psql, left }))) {
    if (left() < 2000) throw new OperationalError('the primary has run no checkpoint since its promotion');
    await pause(1000);
  }
}
