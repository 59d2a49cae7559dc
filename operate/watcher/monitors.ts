// Answers the recurring monitors of a healthy server. The launcher (meta/launcher.ts) then does not start the agent. See
// docs/decisions/0030.
import { createInterface } from 'node:readline';
import { buildPacemakerEnvironment } from '../../agent/context.ts';
import { findSteadyExit, type SteadyExit } from '../../agent/steady-monitor.ts';
import { monotonicMs } from '../../lib/host/clock.ts';
import { deleteFile, replaceLink } from '../../lib/host/files/disk.ts';
import { createNamedPipe } from '../../lib/host/files/named-pipe.ts';
import { getOwnPid, readEnvironment } from '../../lib/host/processes/processes.ts';
import { createSpawnExec } from '../../lib/host/processes/spawn.ts';
import { exitCodes } from '../../meta/exit-codes.ts';
import { watcherReplyTimeoutSeconds, type MonitorChannel } from '../../meta/watcher.ts';
import type { WatcherContext } from './region.ts';

/** Returns the result of the monitor for the launcher process with this pid; undefined if the agent must run. */
export type MonitorJudge = (pid: number) => Promise<SteadyExit | undefined>;

/**
 * The agent itself runs a monitor this often. The interval limits the harm if the watcher ever judges a server differently from the agent.
 */
const agentIntervalMs = 60_000;
/**
 * After a check without a result, the watcher leaves all monitors to the agent for this time. During a failover, the watcher's extra check
 * would only delay each monitor.
 */
const pauseMs = 10_000;

/** Answers each request of a launcher, until the signal is aborted. Throws if the pipes cannot be created. */
export async function answerMonitors(
  channel: MonitorChannel,
  judge: MonitorJudge,
  { exec, signal }: Pick<WatcherContext, 'exec' | 'signal'>,
): Promise<void> {
  deleteFile(channel.program);
  const replies = await createNamedPipe(channel.replies, 'write', exec);
  try {
    const requests = await createNamedPipe(channel.requests, 'read', exec);
    try {
      replaceLink(channel.program, `/proc/${getOwnPid()}/exe`);
      for await (const ticket of createInterface({ input: requests, signal }))
        void judge(Number.parseInt(ticket)).then((exit) => {
          if (replies.writable) replies.write(`${ticket} ${exit === undefined ? 'agent' : exitCodes[exit].code}\n`);
        });
    } finally {
      requests.destroy();
    }
  } finally {
    replies.destroy();
  }
}

/** Returns a judge that checks the server with the parameters of the launcher's call. A repeated error is logged once. */
export function createLauncherJudge(log: WatcherContext['log']): MonitorJudge {
  let lastProblem = '';
  return (pid) => {
    const environment = readEnvironment(pid);
    const exec = createSpawnExec(() => buildPacemakerEnvironment(environment));
    return findSteadyExit(environment, exec).catch((error: unknown) => {
      if (String(error) !== lastProblem)
        log(`the watcher's check has failed, so the agent runs the monitor: ${String(error)}`);
      lastProblem = String(error);
      return undefined;
    });
  };
}

/**
 * Wraps a judge so that the agent still runs some monitors. The agent runs once a minute, while another check is in progress, and after a
 * check without a timely result.
 */
export function throttleJudge(judge: MonitorJudge, readClockMs: () => number = monotonicMs): MonitorJudge {
  let [agentDueMs, resumeMs] = [0, 0];
  return async (pid) => {
    const startMs = readClockMs();
    if (startMs < resumeMs || startMs >= agentDueMs) {
      agentDueMs = startMs + agentIntervalMs;
      return undefined;
    }
    resumeMs = Infinity;
    const exit = await judge(pid);
    const isUseful = exit !== undefined && readClockMs() - startMs < watcherReplyTimeoutSeconds * 1000;
    resumeMs = isUseful ? 0 : readClockMs() + pauseMs;
    return exit;
  };
}
