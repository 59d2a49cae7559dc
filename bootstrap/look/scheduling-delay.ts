// Measures how long a process on a node waits for a CPU. If Corosync waits too long for a CPU, its token times out.
import { parseScriptOutput } from '../../lib/host/processes/script-output.ts';
import type { Result } from '../../lib/host/processes/exec.ts';

const measurementSeconds = 5;

/**
 * Sleeps 10 ms at a time with the priority of Corosync, and prints the largest time by which a sleep exceeded 10 ms.
 */
export const schedulingDelayProgram = `
import os, time
try:
    os.sched_setscheduler(0, os.SCHED_RR, os.sched_param(1))
except OSError:
    pass
longest, end = 0, time.monotonic() + ${String(measurementSeconds)}
while time.monotonic() < end:
    start = time.monotonic()
    time.sleep(0.01)
    longest = max(longest, time.monotonic() - start - 0.01)
print('delay %d' % (longest * 1000))
print('end')
`;

/**
 * Returns the longest delay in milliseconds. Throws OperationalError if the program failed or its output is incomplete.
 */
export function parseSchedulingDelay(result: Result): number {
  return Number(parseScriptOutput(result).one('delay'));
}
