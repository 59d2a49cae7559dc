// Notices a program that has stopped working. A time limit would also end a program that only has much to do.
import { monotonicMs } from '../clock.ts';
import { listChildren, readTransferredBytes } from './processes.ts';

/** Returns a text that changes when a process or one of its descendants reads or writes, starts or ends. */
function describeActivity(pid: number): string {
  return [
    `${pid}:${readTransferredBytes(pid)}`,
    ...listChildren({ pid }).map((child) => describeActivity(child.pid)),
  ].join();
}

/**
 * Calls `onStall` once, when a process and its descendants have neither read nor written for `stallMs`. Returns a
 * function that ends the watch.
 */
export function watchProgress(pid: number, stallMs: number, onStall: () => void): () => void {
  let last = { activity: '', atMs: monotonicMs() };
  const timer = setInterval(() => {
    const activity = describeActivity(pid);
    if (activity !== last.activity) last = { activity, atMs: monotonicMs() };
    else if (monotonicMs() - last.atMs >= stallMs) {
      clearInterval(timer);
      onStall();
    }
  }, stallMs / 20);
  return () => clearInterval(timer);
}
