// Reports the progress of a long loop.
import { monotonicMs } from '../../lib/host/clock.ts';
import type { Job } from '../../lib/jobs/job.ts';

const intervalMs = 10_000;

/** Returns a function that prints its line only if the last one is some seconds old. */
export function throttleProgress({ progress }: Job): Job['progress'] {
  let printedMs = monotonicMs();
  return (line) => {
    if (monotonicMs() - printedMs < intervalMs) return;
    printedMs = monotonicMs();
    progress(line);
  };
}
