// Makes sure that the startup process has read the configuration again. It ignores a reload during a restore_command,
// and if a promotion is requested meanwhile, it ends its recovery with the former settings (WaitForWALToBecomeAvailable
// and ReadRecord in xlogrecovery.c).
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../host/clock.ts';
import { readProcessActivity } from '../../host/processes/activity.ts';
import { listChildren, readProcessState, sendSignal, type Process } from '../../host/processes/processes.ts';

/** A promotion waits for the present command anyway. After this time it gives the archive up. */
const maxWaitMs = 5000;

/**
 * A process that reads nothing for this long, and runs no command, waits for a query. The promotion must end that
 * query.
 */
const maxIdleMs = 200;

/**
 * More than a look at the end of the WAL reads: either the configuration, or records, before each of which the process
 * takes its signals.
 */
const conclusiveBytes = 3 * 8192;

/** No view shows that process's settings. But it takes its signals between a read and its next sleep. */
export async function reloadStartupProcess(startup: Process): Promise<void> {
  const before = readProcessActivity(startup).readBytes;
  sendSignal(startup, 'SIGHUP');
  const beganMs = monotonicMs();
  for (let busyMs = beganMs; monotonicMs() < Math.min(beganMs + maxWaitMs, busyMs + maxIdleMs); await sleep(5)) {
    const bytes = readProcessActivity(startup).readBytes - before;
    const state = readProcessState(startup);
    if (bytes > conclusiveBytes || (bytes > 0 && state === 'S')) return;
    if (state === 'R' || listChildren(startup).length > 0) busyMs = monotonicMs();
  }
}
