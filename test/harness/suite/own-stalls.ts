// How late this process itself is on a busy machine. A test adds it to the time that it allows a server.
import { monitorEventLoopDelay } from 'node:perf_hooks';

/** A request passes several processes, and each may be as late as this one. */
const processes = 4;

/** Returns a function that returns the time that the machine has added at most, in milliseconds. */
export function watchOwnStalls(): () => number {
  const delay = monitorEventLoopDelay({ resolution: 5 });
  delay.enable();
  return () => (delay.max / 1e6) * processes;
}
