// Answers Pacemaker's recurring monitors in place of the agent while PostgreSQL is healthy. For each monitor, Pacemaker
// calls a shell script, the launcher (meta/launcher.ts). The launcher starts the agent only if the watcher returns no
// result. See docs/decisions/0030.
import { createInterface } from 'node:readline';
import { buildPacemakerEnvironment } from '../agent/context.ts';
import { findHealthyMonitorExit, type HealthyMonitorExit } from '../agent/steady-monitor.ts';
import { monotonicMs } from '../lib/host/clock.ts';
import { deleteFile, replaceWithSymlink } from '../lib/host/files/disk.ts';
import { createNamedPipe } from '../lib/host/files/named-pipe.ts';
import { getOwnPid, readEnvironment } from '../lib/host/processes/processes.ts';
import { createSpawnExec } from '../lib/host/processes/spawn.ts';
import { exitCodes } from '../meta/exit-codes.ts';
import { watcherReplyTimeoutSeconds, type MonitorChannel } from '../meta/watcher.ts';
import type { ClusterMemory } from './cluster-memory.ts';
import type { WatcherContext } from './region.ts';

/** Returns the result of the monitor for the launcher process with this pid; undefined if the agent must run. */
export type MonitorCheck = (pid: number) => Promise<HealthyMonitorExit | undefined>;

/**
 * Once in this interval, the watcher lets the agent run a monitor even if PostgreSQL is healthy. If the watcher's check
 * ever misses a failure, the agent then still detects that failure within this time.
 */
const forcedAgentRunIntervalMs = 60_000;
/**
 * If the watcher's check gives no result in time, the watcher leaves all monitors to the agent for this time. The check
 * gives a result only for a healthy server, so during a failover it would merely delay each monitor.
 */
const agentOnlyPeriodMs = 10_000;

/**
 * Answers the launcher script's requests for a monitor result over two named pipes, until the signal is aborted. Throws
 * if the pipes cannot be created.
 */
export async function answerMonitors(
  channel: MonitorChannel,
  checkMonitor: MonitorCheck,
  { exec, signal }: Pick<WatcherContext, 'exec' | 'signal'>,
): Promise<void> {
  deleteFile(channel.program);
  const replies = await createNamedPipe(channel.replies, 'write', exec);
  try {
    const requests = await createNamedPipe(channel.requests, 'read', exec);
    try {
      replaceWithSymlink(channel.program, `/proc/${getOwnPid()}/exe`);
      for await (const ticket of createInterface({ input: requests, signal }))
        void checkMonitor(Number.parseInt(ticket)).then((exit) => {
          if (replies.writable) replies.write(`${ticket} ${exit === undefined ? 'agent' : exitCodes[exit].code}\n`);
        });
    } finally {
      requests.destroy();
    }
  } finally {
    replies.destroy();
  }
}

/**
 * Returns a function that checks PostgreSQL with the resource parameters in the launcher's environment. A repeated
 * error is logged once.
 */
export function createMonitorCheck(log: WatcherContext['log'], remember: ClusterMemory): MonitorCheck {
  let lastProblem = '';
  return (pid) => {
    const environment = readEnvironment(pid);
    const exec = remember(createSpawnExec(() => buildPacemakerEnvironment(environment)));
    return findHealthyMonitorExit(environment, exec).catch((error: unknown) => {
      if (String(error) !== lastProblem)
        log(`the watcher's check has failed, so the agent runs the monitor: ${String(error)}`);
      lastProblem = String(error);
      return undefined;
    });
  };
}

/**
 * Wraps a check so that the agent still runs some monitors. The agent runs once a minute, and whenever the watcher is
 * still busy with an earlier monitor. The agent also runs for `agentOnlyPeriodMs` after a check without a timely
 * result.
 */
export function leaveSomeMonitorsToAgent(
  checkMonitor: MonitorCheck,
  readClockMs: () => number = monotonicMs,
): MonitorCheck {
  let agentDueMs = 0;
  let resumeMs = 0;
  return async (pid) => {
    const startMs = readClockMs();
    if (startMs < resumeMs || startMs >= agentDueMs) {
      agentDueMs = startMs + forcedAgentRunIntervalMs;
      return undefined;
    }
    resumeMs = Infinity;
    const exit = await checkMonitor(pid);
    const isUseful = exit !== undefined && readClockMs() - startMs < watcherReplyTimeoutSeconds * 1000;
    resumeMs = isUseful ? 0 : readClockMs() + agentOnlyPeriodMs;
    return exit;
  };
}
