// Finds the child processes of a postmaster, and the commands that they run. Source: PostgreSQL
// src/backend/utils/misc/ps_status.c ("postgres: ", cluster_name, what the process is and does).
import {
  calculateAgeMs,
  listChildren,
  findProcess,
  isAlive,
  readCommandLine,
  hasWorkingDirectory,
  isFork,
  isServerProcess,
  isUserProcess,
  listDescendants,
  listServerProcesses,
  listStderrWriters,
  type Process,
  type ServerIdentity,
} from '../../host/processes/processes.ts';

type Postmaster = Pick<Process, 'pid'>;

/**
 * The titles of PostgreSQL's processes, without the cluster_name. The whole title must match, because a backend's title
 * contains its role name, and a role could be called `startup`.
 */
const titlePatterns = {
  startup: /^startup(?: (?:recovering|waiting for) [0-9A-F]{24})?(?: +waiting)?$/,
  logger: /^logger$/,
  checkpointer: /^checkpointer(?: performing [a-z -]*(?:checkpoint|restartpoint))?$/,
  archiver: /^archiver(?: (?:archiving|last was|failed on) [0-9A-F]{8,24}[0-9A-Za-z.]*)?$/,
  summarizer: /^walsummarizer$/,
  slotSync: /^slotsync worker$/,
} as const;

export function hasProcessTitle(what: keyof typeof titlePatterns, title: string): boolean {
  const [, rest] = /^postgres: (.*)$/.exec(title) ?? [];
  if (rest === undefined) return false;
  return [rest, rest.slice(rest.lastIndexOf(': ') + 2)].some((words) => titlePatterns[what].test(words.trimEnd()));
}

export function findChildByTitle(what: keyof typeof titlePatterns, postmaster: Postmaster): Process | undefined {
  return listChildren(postmaster).find((child) => hasProcessTitle(what, readCommandLine(child)));
}

/**
 * Returns how long the current restore_command has been running, in ms; undefined if none runs. The startup process
 * waits for the command, so a slow command also delays a promotion.
 */
export function measureRestoreCommandMs(postmaster: Postmaster): number | undefined {
  const startup = findChildByTitle('startup', postmaster);
  const [command] = startup === undefined ? [] : listChildren(startup);
  return command === undefined ? undefined : calculateAgeMs(command);
}

/**
 * Returns true if a running server certainly sends WAL to no standby. A role called `walsender` can only make the
 * result false.
 */
export function lacksWalSenders(postmaster: Process): boolean {
  const titles = listChildren(postmaster).map(readCommandLine);
  // The senders also end with their postmaster, which says nothing about the standbys.
  return titles.length > 0 && !titles.some((title) => title.includes(': walsender ')) && isAlive(postmaster);
}

/**
 * Returns true for the title of a client's session: role, database, then `[local]` or `HOST(PORT)`. A WAL sender is no
 * such session.
 */
export function isSessionTitle(title: string): boolean {
  const words = title.slice(title.lastIndexOf(': ') + 2);
  return (
    title.startsWith('postgres: ') && !words.startsWith('walsender ') && / (?:\[local\]|\S+\(\d+\))(?: |$)/.test(words)
  );
}

/**
 * Returns the children that still wait for the first message of their client. A child gets a title only after that
 * message.
 */
export function listSilentConnections(postmaster: Process): readonly Process[] {
  const inherited = isAlive(postmaster) ? readCommandLine(postmaster) : '';
  if (inherited === '' || inherited.startsWith('postgres: ')) return [];
  return listChildren(postmaster).filter((child) => readCommandLine(child) === inherited);
}

/**
 * Returns the archiver process, and its child processes, which run archive_command; undefined if there is no archiver.
 */
export function findArchiver(postmaster: Postmaster): { archiver: Process; commands: readonly Process[] } | undefined {
  const archiver = findChildByTitle('archiver', postmaster);
  return archiver && findProcess(archiver.pid) && { archiver, commands: listChildren(archiver) };
}

/**
 * Returns the postmaster among the processes of a server, or the server in single-user mode. A child whose postmaster
 * has died is neither. It has a title, or is a childless fork that still waits for its client's first message.
 */
export function selectPostmaster(processes: readonly Process[]): Process | undefined {
  const pids = new Set(processes.map(({ pid }) => pid));
  return processes.find(
    (one) =>
      !pids.has(one.parent) &&
      !readCommandLine(one).startsWith('postgres: ') &&
      (!isFork(one) || processes.some(({ parent }) => parent === one.pid)) &&
      isAlive(one),
  );
}

/**
 * Returns the processes of a server that have outlived their postmaster; none while a postmaster runs. A child notices
 * that end only when it next waits, so a backend that computes continues, and may even commit.
 */
export function listOrphans(server: ServerIdentity): readonly Process[] {
  const all = listServerProcesses(server);
  return selectPostmaster(all) === undefined ? all : [];
}

/**
 * Returns the programs that orphans have started, as for archive_command, restore_command or COPY. A program whose
 * parent has ended is known by its working directory, and by its standard error, which the logger reads.
 */
export function listOrphanedCommands(orphans: readonly Process[], server: ServerIdentity): readonly Process[] {
  if (orphans.length === 0) return [];
  const loggers = orphans.filter(isLogger);
  const writers = listStderrWriters(loggers, server.uid).filter(({ pid }) => hasWorkingDirectory(pid, server.data));
  return [...writers, ...listDescendants(...orphans, ...writers)].filter(
    ({ pid }) => isUserProcess(pid, server.uid) && !isServerProcess(pid, server),
  );
}

export const isLogger = (process: Process): boolean => hasProcessTitle('logger', readCommandLine(process));
