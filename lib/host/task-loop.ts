// Repeats the periodic task of a long-running cfha process.
import { addAbortListener } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { formatErrorMessage } from './system-error.ts';

/** `ring` ends the present or the next pause of a loop. `arm` is for the loop. */
export type Alarm = Readonly<{ ring: () => void; arm: () => AbortSignal }>;

export function createAlarm(): Alarm {
  let controller = new AbortController();
  const arm = (): AbortSignal => {
    if (controller.signal.aborted) controller = new AbortController();
    return controller.signal;
  };
  return { ring: () => controller.abort(), arm };
}

type LoopContext = Readonly<{ log: (problem: string) => void; signal: AbortSignal; alarm?: Alarm }>;

/**
 * Runs a task again and again until the signal is aborted. An error is logged only if it differs from the error of the
 * previous run. The loop continues after an error, because a full disk must not prevent the task from reporting the
 * full disk.
 */
export async function repeatTask(
  task: () => Promise<void>,
  selectPauseMs: () => number,
  { log, signal, alarm = createAlarm() }: LoopContext,
): Promise<void> {
  using _ = addAbortListener(signal, alarm.ring);
  let last: string | undefined;
  while (!signal.aborted) {
    const rung = alarm.arm();
    const problem = await task().then(
      () => undefined,
      (error: unknown) => (signal.aborted ? undefined : formatErrorMessage(error)),
    );
    if (problem !== undefined && problem !== last) log(problem);
    last = problem;
    await sleep(selectPauseMs(), undefined, { signal: rung }).catch(() => undefined);
  }
}
