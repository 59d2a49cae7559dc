// Watches the postmaster of this node. The watcher reports a dead primary to Pacemaker, kills what outlives a dead
// postmaster, and kills a frozen primary.
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../lib/host/clock.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { readTextIfSmall } from '../../lib/host/files/bounded-read.ts';
import { realPath } from '../../lib/host/files/disk.ts';
import { requireUser, type User } from '../../lib/host/identity.ts';
import {
  findProcess,
  isProgramRunning,
  isServerProcess,
  listServerProcesses,
  readProcessState,
  sendSignal,
  type Process,
  type ServerIdentity,
} from '../../lib/host/processes/processes.ts';
import { listOrphans } from '../../lib/postgres/server/children.ts';
import { killOrphans } from '../../lib/postgres/server/shutdown.ts';
import { parsePidFile } from '../../lib/postgres/server/pidfile.ts';
import { probePostmaster } from '../../lib/postgres/client/ssl-probe.ts';
import { readAgentParameters } from '../../status/facts/agent-parameters.ts';
import type { WatcherContext } from '../region.ts';
import type { StandingSession } from '../standing-session.ts';
import { isTurnedOff } from '../../meta/automatic/turn-off.ts';
import { findReasonNotToReport, findReasonNotToAct, findUnmanagedReason } from './rules.ts';

const pollMs = 100;
/** The pause while an open session would tell of the postmaster's end. */
const quietPollMs = 1000;
/**
 * If a signal keeps the postmaster stopped for this time, the watcher tries to connect to the server. Without an answer
 * within `probeTimeoutMs`, the postmaster counts as frozen.
 */
const maxStoppedMs = 8000;
const probeTimeoutMs = 2000;
/** The interval at which the watcher checks whether an action of the agent still runs. */
const agentPollMs = 300;
const maxKillWaitMs = 3000;

type WatchedServer = {
  readonly postmaster: Process;
  readonly identity: ServerIdentity;
  readonly user: User;
  /** The address to which the standbys connect. */
  readonly address: { readonly host: string; readonly port: number };
};

/** `crashed`: the postmaster has died without a shutdown. `absent`: it has shut down, or none was running. */
export type PostmasterEnd = 'crashed' | 'absent';

/**
 * Watches the present postmaster until it exits. Returns at once if no postmaster runs. Throws OperationalError if
 * Pacemaker does not answer.
 */
export async function watchPostmaster(
  context: WatcherContext,
  killsFrozen: boolean,
  session: StandingSession,
): Promise<PostmasterEnd> {
  const server = await findRunningPostmaster(context);
  if (server === undefined) return 'absent';
  context.log(`watching the postmaster ${server.postmaster.pid}`);
  let state: string | undefined;
  const pause = (): Promise<void> => session.pause(session.isOpen() && state !== 'T' ? quietPollMs : pollMs);
  for (let lastRunningMs = monotonicMs(); ; await pause()) {
    context.signal.throwIfAborted();
    state = readProcessState(server.postmaster);
    if (state === undefined) return handleExit(server, context);
    // Only the state T means stopped by a signal. A process that waits for a disk has the state D, and a process in a
    // debugger has the state t.
    if (state !== 'T' || !killsFrozen) lastRunningMs = monotonicMs();
    else if (monotonicMs() - lastRunningMs > maxStoppedMs) {
      await killIfFrozen(server, context);
      lastRunningMs = monotonicMs();
    }
  }
}

async function findRunningPostmaster({ readRegion, exec }: WatcherContext): Promise<WatchedServer | undefined> {
  const { pgdata, pgctl, pgdba, pgport, master_ip: host } = readAgentParameters((await readRegion()).view);
  const user = await requireUser(pgdba, exec);
  const identity = { data: pgdata, uid: user.uid, programs: dirname(realPath(pgctl)) };
  const pid = readPostmasterPid({ identity, user });
  const postmaster = pid !== undefined && isServerProcess(pid, identity) ? findProcess(pid) : undefined;
  return postmaster && { postmaster, identity, user, address: { host, port: pgport } };
}

function readPostmasterPid({ identity, user }: Pick<WatchedServer, 'identity' | 'user'>): number | undefined {
  return parsePidFile(asServiceUser(user, () => readTextIfSmall(`${identity.data}/postmaster.pid`, 4096)) ?? '')?.pid;
}

async function handleExit(server: WatchedServer, context: WatcherContext): Promise<PostmasterEnd> {
  if (readPostmasterPid(server) !== server.postmaster.pid) return 'absent';
  await Promise.all([reportDeadPostmaster(server, context), killLingeringOrphans(server, context)]);
  return 'crashed';
}

/**
 * Kills the children that do not follow their postmaster by themselves. The query of a running monitor may wait for one
 * of them, and Pacemaker starts no other action on this node until that monitor has ended.
 */
async function killLingeringOrphans({ identity }: WatchedServer, { log, readRegion }: WatcherContext): Promise<void> {
  await sleep(pollMs);
  const { length } = listOrphans(identity);
  if (length === 0 || findUnmanagedReason(await readRegion()) !== undefined) return;
  log(`killing the processes that have outlived the postmaster: ${length}`);
  if (!(await killOrphans(identity, maxKillWaitMs))) log('a killed process of the server has not ended yet');
}

/**
 * Reports a dead postmaster to Pacemaker. The report is sent only if postmaster.pid still names the dead process. Every
 * clean shutdown removes that file, so a clean stop or restart is never reported. The report is postponed while an
 * action of the agent runs, because that action might report the failure itself.
 */
async function reportDeadPostmaster(server: WatchedServer, context: WatcherContext): Promise<void> {
  const { exec, log, signal, readRegion } = context;
  const { pid } = server.postmaster;
  const isUnclean = (): boolean => readPostmasterPid(server) === pid;
  while (isUnclean() && isProgramRunning('cfpgsql')) await sleep(agentPollMs, undefined, { signal });
  if (!isUnclean()) return;
  const { view, node } = await readRegion();
  const exemption = findReasonNotToReport({ view, node });
  if (exemption !== undefined) return log(`the postmaster ${pid} has died; not reported, because ${exemption}`);
  log(`the postmaster ${pid} has died; reporting it to Pacemaker`);
  const { code, stderr } = await exec({
    argv: ['crm_resource', '--fail', `--resource=${view.resource}`, `--node=${node}`],
    timeoutMs: 10_000,
  });
  if (code !== 0) log(`crm_resource has failed, so the next monitor reports the failure: ${stderr}`);
}

/**
 * Kills a frozen primary. Only SIGKILL ends a stopped process. The kill also ends the agent's monitor, whose query
 * hangs on the frozen server. Otherwise Pacemaker would wait a minute for that monitor.
 */
async function killIfFrozen(server: WatchedServer, { log, readRegion }: WatcherContext): Promise<void> {
  const { postmaster, identity, address } = server;
  if ((await probePostmaster(address, probeTimeoutMs)) !== 'ETIMEDOUT') return;
  const region = await readRegion();
  if (isTurnedOff('kill_frozen_primary', region.view)) return;
  if (findReasonNotToAct(region) !== undefined || readProcessState(postmaster) !== 'T') return;
  log(`the postmaster ${postmaster.pid} is stopped by a signal and answers no connection; killing the server`);
  for (const one of [postmaster, ...listServerProcesses(identity)]) sendSignal(one, 'SIGKILL');
}
