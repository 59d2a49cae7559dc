// Repeats the periodic task of a long-running cfha process.
import { setTimeout as sleep } from 'node:timers/promises';
import { formatErrorMessage } from './system-error.ts';

/**
 * Runs a task again and again until the signal is aborted. An error is logged only if it differs from the error of the previous run. The
 * loop continues after an error, because a full disk must not prevent the task from reporting the full disk.
 */
export async function repeatTask(
  task: () => Promise<void>,
  selectPauseMs: () => number,
  { log, signal }: { readonly log: (problem: string) => void; readonly signal: AbortSignal },
): Promise<void> {
  for (let last = ''; !signal.aborted;) {
    const problem = await task().then(
      () => '',
      (error: unknown) => (signal.aborted ? '' : formatErrorMessage(error)),
    );
    if (problem !== '' && problem !== last) log(problem);
    last = problem;
    await sleep(selectPauseMs(), undefined, { signal }).catch(() => undefined);
  }
}
