// Shuts a PostgreSQL server down by signals. Signals work even if pg_ctl or the configuration is damaged.
// https://www.postgresql.org/docs/current/server-shutdown.html: SIGINT fast, SIGQUIT immediate.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../host/clock.ts';
import {
  findProcess,
  isServerProcess,
  isPidInUse,
  isAlive,
  listServerProcesses,
  readProcessState,
  sendSignal,
  type Process,
  type ServerIdentity,
} from '../../host/processes/processes.ts';
import { isLogger, listOrphanedCommands, listOrphans, listSilentConnections, selectPostmaster } from './children.ts';

export type ShutdownSchedule = {
  /** The time from the start of the shutdown until the immediate shutdown (SIGQUIT), in ms. */
  readonly fastMs: number;
  /** The time from the start of the shutdown until SIGKILL, in ms. */
  readonly killMs: number;
  /**
   * Callbacks during the fast shutdown. Each `call` runs once, if the server still runs `ms` after the start of the
   * shutdown.
   */
  readonly meanwhile?: readonly { readonly ms: number; readonly call: () => void }[];
};

export type ShutdownResult = 'fast' | 'immediate' | 'killed' | 'still alive';

const pollMs = 10;
/** How long to wait after SIGKILL. A process in uninterruptible sleep may never end. */
const maxWaitAfterKillMs = 3000;
/** The time that an orphaned command gets to finish. A killed `cp` would leave half a WAL segment in the archive. */
const commandGraceMs = 500;

/**
 * Shuts the server down. Returns when the postmaster and all its children have ended, or a few seconds after SIGKILL.
 * Children that outlive the postmaster are killed.
 */
export async function shutDown(
  postmaster: Process,
  server: ServerIdentity,
  schedule: ShutdownSchedule,
): Promise<ShutdownResult> {
  let silent: readonly Process[] = [];
  const timer = setInterval(() => {
    silent = endSilentConnections(postmaster, silent);
  }, 500);
  return escalateSignals(postmaster, server, schedule).finally(() => clearInterval(timer));
}

/**
 * Ends the connections that were already silent at the last look (`before`), and returns all silent ones. A client that
 * connects while the server starts or stops gets a process that only refuses it. Before PostgreSQL 18 no shutdown
 * signals such a "dead-end" process, and each waits for it. If the virtual IP leaves before the client's first message,
 * that wait lasts for authentication_timeout.
 */
function endSilentConnections(postmaster: Process, before: readonly Process[]): readonly Process[] {
  const silent = listSilentConnections(postmaster);
  for (const child of before) if (silent.some(({ pid }) => pid === child.pid)) sendSignal(child, 'SIGTERM');
  return silent;
}

/**
 * Kills what has outlived the postmaster, and returns false if a process of the server is left after `timeoutMs`. Does
 * nothing while a postmaster runs. Only SIGKILL ends every orphan: the logger ignores the other signals, and a command
 * may handle them. The logger goes last, once it is idle, because it writes the postmaster's last error. Nothing waits
 * for a killed command, which holds no shared memory.
 */
export async function killOrphans(server: ServerIdentity, timeoutMs: number): Promise<boolean> {
  const startedMs = monotonicMs();
  let orphans = listOrphans(server);
  // The commands are listed first, because only their parents show whose they are.
  const commands = listOrphanedCommands(orphans, server);
  for (;;) {
    const elapsedMs = monotonicMs() - startedMs;
    const isGraceOver = elapsedMs >= Math.min(commandGraceMs, timeoutMs / 2);
    if (isGraceOver) killCommands(commands, orphans, server);
    for (const orphan of selectDueOrphans(orphans, isGraceOver)) sendSignal(orphan, 'SIGKILL');
    if (orphans.length === 0 && (isGraceOver || !commands.some(isAlive))) return true;
    if (elapsedMs > timeoutMs) return false;
    await sleep(pollMs);
    // A process that exits loses its working directory before it has released the shared memory.
    orphans = orphans.filter(isAlive);
  }
}

function selectDueOrphans(orphans: readonly Process[], isGraceOver: boolean): readonly Process[] {
  return orphans.filter((one) => !isLogger(one) || (isGraceOver && readProcessState(one) !== 'R'));
}

/** Also kills the programs that these commands have started meanwhile. */
function killCommands(commands: readonly Process[], orphans: readonly Process[], server: ServerIdentity): void {
  const running = commands.filter(isAlive);
  for (const one of [...running, ...listOrphanedCommands([...orphans, ...running], server)]) sendSignal(one, 'SIGKILL');
}

async function escalateSignals(
  postmaster: Process,
  server: ServerIdentity,
  schedule: ShutdownSchedule,
): Promise<ShutdownResult> {
  const { fastMs, killMs, meanwhile = [] } = schedule;
  const started = monotonicMs();
  const until = async (holds: () => boolean, ms: number): Promise<boolean> => {
    while (!holds() && monotonicMs() - started < ms) {
      if (!isAlive(postmaster)) await killOrphans(server, 2 * commandGraceMs);
      if (!holds()) await sleep(pollMs);
    }
    return holds();
  };
  const children = () => listServerProcesses(server);
  const gone = () => !isAlive(postmaster) && children().length === 0;
  /**
   * Signals the postmaster, which forwards the signal. If the postmaster has exited, signals the remaining children.
   */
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
  // A killed server leaves its lock files. The next server does not start while any process, even a zombie, has the pid
  // in these files. So the function waits until the pid is free.
  await until(() => !isPidInUse(postmaster.pid), killMs + maxWaitAfterKillMs);
  return 'killed';
}

/**
 * Returns the running postmaster of a server, if any. `hint`: the pid in postmaster.pid, which avoids a search of all
 * processes. The service user can write that file. So the hint is used only if its process belongs to the server and is
 * no child of a postmaster. A server whose postmaster has died has none, whatever its children still do.
 */
export function findPostmaster(server: ServerIdentity, hint: number | undefined): Process | undefined {
  const hinted = hint === undefined || !isServerProcess(hint, server) ? undefined : findProcess(hint);
  const isTop = hinted !== undefined && !isServerProcess(hinted.parent, server);
  return (isTop ? selectPostmaster([hinted]) : undefined) ?? selectPostmaster(listServerProcesses(server));
}
