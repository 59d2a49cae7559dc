// Waits for pg_ctl while the server recovers. The wait ends early if restore_command hangs on a WAL archive that does not answer.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../lib/host/clock.ts';
import type { Result } from '../../lib/host/processes/exec.ts';
import { measureRestoreCommandMs } from '../../lib/postgres/server/children.ts';
import { readOwnPidFile, findOwnPostmaster } from '../look/files.ts';
import { isArchiveUnresponsive } from '../rules/settings/recovery-archive.ts';
import { timeLeftMs, type ActionContext } from '../context.ts';

const pollMs = 200;

/**
 * Returns the result of pg_ctl; undefined if the WAL archive does not answer. In that case pg_ctl is still running. The next decision
 * restarts the server without the archive, which also ends pg_ctl. `ended`: the promise of the running pg_ctl.
 */
export async function waitWhileArchiveAnswers(
  context: ActionContext,
  action: 'promote' | 'start',
  ended: Promise<Result>,
): Promise<Result | undefined> {
  let isFinished = false;
  const watch = async (): Promise<undefined> => {
    for (const startedMs = monotonicMs(); !isFinished; await sleep(pollMs, undefined, { ref: false })) {
      const postmaster = findOwnPostmaster(context, readOwnPidFile(context));
      const remainingMs =
        context.maxWaitMs === undefined ? timeLeftMs(context) : context.maxWaitMs - (monotonicMs() - startedMs);
      if (
        postmaster !== undefined &&
        isArchiveUnresponsive(action, { restoringMs: measureRestoreCommandMs(postmaster), remainingMs }, context.call)
      )
        return;
    }
  };
  return Promise.race([ended, watch()]).finally(() => (isFinished = true));
}
