// Shuts a PostgreSQL server down by signals. Signals work even if pg_ctl or the configuration is damaged.
// https://www.postgresql.org/docs/current/server-shutdown.html: SIGINT fast, SIGQUIT immediate.
import { monotonicMs } from '../../host/clock.ts';
import {
  calculateAgeMs,
  findProcess,
  isServerProcess,
  isPidInUse,
  isAlive,
  listServerProcesses,
  sendSignal,
  type Process,
  type ServerIdentity,
} from '../../host/processes/processes.ts';
import { listLeftoverCommands, listSilentConnections } from './children.ts';

export type ShutdownSchedule = {
  /** The time from the start of the shutdown until the immediate shutdown (SIGQUIT), in ms. */
  readonly fastMs: number;
  /** The time from the start of the shutdown until SIGKILL, in ms. */
  readonly killMs: number;
  /** Callbacks during the fast shutdown. Each `call` runs once, if the server still runs `ms` after the start of the shutdown. */
  readonly meanwhile?: readonly { readonly ms: number; readonly call: () => void }[];
};

export type ShutdownResult = 'fast' | 'immediate' | 'killed' | 'still alive';

const pollMs = 10;
/** How long to wait after SIGKILL. A process in uninterruptible sleep may never end. */
const maxWaitAfterKillMs = 3000;
/** The age from which a leftover archive_command or restore_command is killed. A younger command may still be copying a WAL file. */
const hangingCommandMs = 5000;

/**
 * Shuts the server down. Returns when the postmaster and all its children have ended, or a few seconds after SIGKILL. Waiting for the
 * postmaster alone is not enough: the logger and busy backends end later, and would be mistaken for a running server.
 */
export async function shutDown(
  postmaster: Process,
  server: ServerIdentity,
  schedule: ShutdownSchedule,
): Promise<ShutdownResult> {
  let silent: readonly Process[] = [];
  const timer = setInterval(() => {
    killHangingCommands(server);
    silent = endSilentConnections(postmaster, silent);
  }, 500);
  return escalateSignals(postmaster, server, schedule).finally(() => clearInterval(timer));
}

/**
 * Ends the connections that were already silent at the last look (`before`), and returns all silent ones. A client that connects while the
 * server starts or stops gets a process that only refuses it. Before PostgreSQL 18 no shutdown signals such a "dead-end" process, and each
 * waits for it. If the virtual IP leaves before the client's first message, that wait lasts for authentication_timeout.
 */
function endSilentConnections(postmaster: Process, before: readonly Process[]): readonly Process[] {
  const silent = listSilentConnections(postmaster);
  for (const child of before) if (silent.some(({ pid }) => pid === child.pid)) sendSignal(child, 'SIGTERM');
  return silent;
}

/**
 * Sends SIGKILL to each archive_command or restore_command that still hangs after the postmaster has exited. Such a command may be waiting
 * for an NFS server, and only a fatal signal ends that wait. PostgreSQL's SIGTERM is not fatal for a program with a signal handler, such as
 * Node.js.
 */
function killHangingCommands(server: ServerIdentity): void {
  for (const command of listLeftoverCommands(server))
    if (calculateAgeMs(command) >= hangingCommandMs) sendSignal(command, 'SIGKILL');
}

async function escalateSignals(
  postmaster: Process,
  server: ServerIdentity,
  schedule: ShutdownSchedule,
): Promise<ShutdownResult> {
  const { fastMs, killMs, meanwhile = [] } = schedule;
  const started = monotonicMs();
  const until = async (holds: () => boolean, ms: number): Promise<boolean> => {
    while (!holds() && monotonicMs() - started < ms) await new Promise((resolve) => setTimeout(resolve, pollMs));
    return holds();
  };
  const children = () => listServerProcesses(server);
  const gone = () => !isAlive(postmaster) && children().length === 0;
  /** Signals the postmaster, which forwards the signal. If the postmaster has exited, signals the remaining children. */
  const signalServer = (name: NodeJS.Signals) =>
    (isAlive(postmaster) ? [postmaster] : children()).forEach((process) => sendSignal(process, name));
  if (fastMs > 0) {
    sendSignal(postmaster, 'SIGINT');
    for (const { ms, call } of meanwhile.toSorted((a, b) => a.ms - b.ms)) {
      if (await until(gone, Math.min(ms, fastMs))) return 'fast';
      call();
    }
    if (await until(gone, fastMs)) return 'fast';
  }
  signalServer('SIGQUIT');
  if (await until(gone, killMs)) return 'immediate';
  // The postmaster is killed first, so that it starts no new children.
  [postmaster, ...children()].forEach((process) => sendSignal(process, 'SIGKILL'));
  if (!(await until(gone, killMs + maxWaitAfterKillMs))) return 'still alive';
  // A killed server leaves its lock files. The next server does not start while any process, even a zombie, has the pid in these files. So
  // the function waits until the pid is free.
  await until(() => !isPidInUse(postmaster.pid), killMs + maxWaitAfterKillMs);
  return 'killed';
}

/**
 * Returns the running postmaster of a server, if any. `hint`: the pid in postmaster.pid, which avoids a search of all processes. The
 * service user can write that file. So the hint is used only if its process belongs to the server and is no child of a postmaster.
 */
export function findPostmaster(server: ServerIdentity, hint: number | undefined): Process | undefined {
  const hinted = hint === undefined || !isServerProcess(hint, server) ? undefined : findProcess(hint);
  if (hinted !== undefined && !isServerProcess(hinted.parent, server)) return hinted;
  const all = listServerProcesses(server);
  const pids = new Set(all.map((process) => process.pid));
  return all.find((process) => !pids.has(process.parent));
}
