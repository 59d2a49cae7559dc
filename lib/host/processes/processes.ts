// Finds processes of this host in /proc, and sends signals to them. https://man7.org/linux/man-pages/man5/proc.5.html
import { existsSync, readFileSync, readdirSync, readlinkSync, realpathSync } from 'node:fs';
import { basename } from 'node:path';
import { readOrUndefined } from '../files/bounded-read.ts';
import { getOwn } from '../../own-property.ts';

/**
 * A process of this host. `startTicks`: the start time in clock ticks since boot, which distinguishes two processes
 * with the same pid.
 */
export type Process = { readonly pid: number; readonly startTicks: string; readonly parent: number };

/** Returns the process with that pid; undefined if there is none, or if it is a zombie. */
export function findProcess(pid: number): Process | undefined {
  return parseProcessStat(pid, readProcessFile(pid, 'stat'));
}

/**
 * Returns the process that the text of /proc/PID/stat describes; undefined for a zombie. The command name may contain
 * spaces and parentheses, so the fields are counted from the last parenthesis.
 */
export function parseProcessStat(pid: number, text: string): Process | undefined {
  const fields = splitProcessStat(text);
  const state = fields[0];
  const parent = Number(fields[1]);
  const startTicks = fields[19];
  return startTicks === undefined || state === 'Z' || state === 'X' || !Number.isInteger(parent)
    ? undefined
    : { pid, parent, startTicks };
}

const splitProcessStat = (text: string): readonly string[] => text.slice(text.lastIndexOf(')') + 2).split(' ');

/** Returns the letter of a process's state, such as T for one that a signal has stopped; undefined if it has ended. */
export function readProcessState({ pid, startTicks }: Process): string | undefined {
  const text = readProcessFile(pid, 'stat');
  return parseProcessStat(pid, text)?.startTicks === startTicks ? splitProcessStat(text)[0] : undefined;
}

/** PF_FORKNOEXEC among the flags of /proc/PID/stat. Source: Linux include/linux/sched.h. */
const forkedWithoutExecFlag = 0x40;

/** Returns true if a process still runs the program of the process that has forked it. */
export function isFork({ pid }: Process): boolean {
  return (Number(splitProcessStat(readProcessFile(pid, 'stat'))[6]) & forkedWithoutExecFlag) !== 0;
}

/** Returns true if a program or a shell script with this file name is running as root. */
export function isProgramRunning(name: string): boolean {
  return listPids().some((pid) => {
    const [program = '', ...rest] = readArguments(pid).map((argument) => basename(argument));
    const script = rest.find((argument) => !argument.startsWith('-'));
    return (['bash', 'sh'].includes(program) ? script : program) === name && isUserProcess(pid, 0);
  });
}

/** Returns true while the given process runs. A later process with the same pid does not count. */
export function isAlive(process: Process): boolean {
  return findProcess(process.pid)?.startTicks === process.startTicks;
}

/** The unit of times in /proc: ticks per second. https://man7.org/linux/man-pages/man5/proc_pid_stat.5.html */
const ticksPerSecond = 100;

/**
 * Returns the age of a process in ms. In a container, /proc/uptime may count from the container's start; the result may
 * then be too low, but never too high.
 */
export function calculateAgeMs({ startTicks }: Process): number {
  const uptime = Number(readOrUndefined(() => readFileSync('/proc/uptime', 'utf8'))?.split(' ')[0] ?? 0);
  return Math.max(0, (uptime - Number(startTicks) / ticksPerSecond) * 1000);
}

/**
 * Returns the age of this process in ms, or 0 without /proc. If a script has started this program with exec(2), the age
 * includes the script's run time.
 */
export function calculateOwnAgeMs(): number {
  const own = findProcess(process.pid);
  return own === undefined ? 0 : calculateAgeMs(own);
}

const listProcesses = (): readonly Process[] => listPids().flatMap((one) => findProcess(one) ?? []);

/** Returns the running children of a process. */
export function listChildren({ pid }: Pick<Process, 'pid'>): readonly Process[] {
  return listProcesses().filter(({ parent }) => parent === pid);
}

/** Reads /proc only once, because a postmaster can have thousands of children. */
export function listDescendants(...ancestors: readonly Process[]): readonly Process[] {
  const byParent = Map.groupBy(listProcesses(), ({ parent }) => parent);
  const descend = ({ pid }: Process): readonly Process[] =>
    (byParent.get(pid) ?? []).flatMap((child) => [child, ...descend(child)]);
  return ancestors.flatMap(descend);
}

/**
 * Returns the command line of a process as text; empty if the process has ended. For PostgreSQL's processes the command
 * line is the process title.
 */
export function readCommandLine({ pid }: Pick<Process, 'pid'>): string {
  return readProcessFile(pid, 'cmdline').replaceAll('\0', ' ').trimEnd();
}

/**
 * Returns how many bytes a process has read and written; 0 if it has ended, or belongs to another user. proc_pid_io(5).
 */
export function readTransferredBytes(pid: number): number {
  const text = readProcessFile(pid, 'io');
  return [...text.matchAll(/^[rw]char: (\d+)$/gm)].reduce((sum, [, bytes]) => sum + Number(bytes), 0);
}

export function listPids(): readonly number[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .map(Number);
}

/** Whether this process can open /dev/tty. True if that is unknown. */
export function hasControllingTerminal(): boolean {
  return splitProcessStat(readOrUndefined(() => readFileSync('/proc/self/stat', 'utf8')) ?? '')[4] !== '0';
}

/** Returns true if the process with this pid runs, and has started this one, directly or through others. */
export function isOwnAncestor(pid: number): boolean {
  for (let one = findProcess(process.ppid); one !== undefined; one = findProcess(one.parent))
    if (one.pid === pid) return true;
  return false;
}

export function readOwnVariable(name: string): string | undefined {
  return getOwn(process.env, name);
}

export function getOwnPid(): number {
  return process.pid;
}

/**
 * Sends SIGKILL to `pid` if it is a child of this process, and otherwise does nothing. If a shell script has started
 * this program with exec(2), the script's children count as children of this process.
 */
export function killChild(pid: number): void {
  if (findProcess(pid)?.parent === process.pid) readOrUndefined(() => process.kill(pid, 'SIGKILL'));
}

/** Returns true while a process has this pid, even a zombie. */
export function isPidInUse(pid: number): boolean {
  return existsSync(`/proc/${pid}`);
}

/** The properties by which a process of a PostgreSQL server is recognised. */
export type ServerIdentity = {
  /** The path of the data directory with which the server was started. */
  readonly data: string;
  /**
   * The uid of the user who runs PostgreSQL (the service user); undefined if the lookup has failed, for example in
   * LDAP.
   */
  readonly uid: number | undefined;
  /** The directory of PostgreSQL's programs. */
  readonly programs: string;
};

/**
 * Returns true if a process belongs to this PostgreSQL server. Such a process runs as the service user, its program is
 * called `postgres`, and its working directory is the data directory. That last test fails if the disk has failed, or
 * if the data directory was moved, removed or unmounted. In that case, the former name of the working directory or the
 * option `-D DIRECTORY` must name the data directory. Any user can fake that name and that option, so the program must
 * then also be in PostgreSQL's bindir.
 */
export function isServerProcess(pid: number, server: ServerIdentity): boolean {
  if (!isUserProcess(pid, server.uid)) return false;
  const program = readProgramPath(pid);
  if (program === undefined || basename(program) !== 'postgres') return false;
  return (
    hasWorkingDirectory(pid, server.data) ||
    (isInDirectory(program, server.programs) && refersToDataDirectoryByName(pid, server.data))
  );
}

/**
 * Returns true if the real, effective and saved uid of a process all equal `uid`. An undefined uid matches every user.
 */
export function isUserProcess(pid: number, uid: number | undefined): boolean {
  if (uid === undefined) return true;
  const ids = /^Uid:\s+(\d+)\s+(\d+)\s+(\d+)\s/m.exec(readProcessFile(pid, 'status'));
  return ids?.slice(1).every((id) => Number(id) === uid) === true;
}

/**
 * Returns the path of the program that a process runs. The function removes the suffix " (deleted)", which the kernel
 * appends after an upgrade has replaced the program.
 */
function readProgramPath(pid: number): string | undefined {
  return readOrUndefined(() => readlinkSync(`/proc/${pid}/exe`))?.replace(/ \(deleted\)$/, '');
}

function isInDirectory(program: string, directory: string): boolean {
  return program.startsWith(`${readOrUndefined(() => realpathSync(directory)) ?? directory}/`);
}

/** Returns true if the directory exists and is the working directory of the process. */
export function hasWorkingDirectory(pid: number, directory: string): boolean {
  const cwd = readOrUndefined(() => readlinkSync(`/proc/${pid}/cwd`));
  return cwd !== undefined && cwd === readOrUndefined(() => realpathSync(directory));
}

/**
 * Returns true if the process was started with `-D directory`, or if its working directory had that path and is now
 * removed or unreachable. The process must be in the caller's mount namespace, because the same name in a container is
 * another directory.
 */
function refersToDataDirectoryByName(pid: number, directory: string): boolean {
  const named = directory.replace(/(?<=.)\/+$/, '');
  const cwd = readOrUndefined(() => readlinkSync(`/proc/${pid}/cwd`));
  const mounts = (of: number | string) => readOrUndefined(() => readlinkSync(`/proc/${of}/ns/mnt`));
  const isLost = readOrUndefined(() => realpathSync(directory)) === undefined;
  const isNamed = cwd === `${named} (deleted)` || (isLost && cwd === named) || hasDataOption(pid, named);
  return isNamed && mounts(pid) === mounts('self');
}

function hasDataOption(pid: number, named: string): boolean {
  const words = readArguments(pid);
  return words.some((word, at) => word === '-D' && words[at + 1] === named);
}

export function listServerProcesses(server: ServerIdentity): readonly Process[] {
  return listPids()
    .filter((pid) => isServerProcess(pid, server))
    .flatMap((pid) => findProcess(pid) ?? []);
}

/**
 * Returns the processes of a user whose working directory begins with this prefix. The directory may have been removed.
 */
export function listProcessesInDirectory(prefix: string, uid: number): readonly Process[] {
  return listPids()
    .filter((pid) => readOrUndefined(() => readlinkSync(`/proc/${pid}/cwd`))?.startsWith(prefix) === true)
    .filter((pid) => isUserProcess(pid, uid))
    .flatMap((pid) => findProcess(pid) ?? []);
}

/**
 * Returns the processes of a user whose standard error is a pipe that one of `readers` has open. An undefined uid
 * matches every user.
 */
export function listStderrWriters(readers: readonly Process[], uid: number | undefined): readonly Process[] {
  const readTarget = (pid: number, fd: string) => readOrUndefined(() => readlinkSync(`/proc/${pid}/fd/${fd}`)) ?? '';
  const pipes = readers
    .flatMap(({ pid }) =>
      (readOrUndefined(() => readdirSync(`/proc/${pid}/fd`)) ?? []).map((fd) => readTarget(pid, fd)),
    )
    .filter((target) => target.startsWith('pipe:'));
  return listPids()
    .filter((pid) => pipes.includes(readTarget(pid, '2')) && isUserProcess(pid, uid))
    .flatMap((pid) => findProcess(pid) ?? []);
}

/** Sends a signal to a process. Does nothing if the process has ended, even if a later process has the same pid. */
export function sendSignal(target: Process, name: NodeJS.Signals): void {
  if (isAlive(target)) readOrUndefined(() => process.kill(target.pid, name));
}

/** Returns the arguments with which a process was started; none if they cannot be read. */
export function readArguments(pid: number): readonly string[] {
  return readProcessFile(pid, 'cmdline').split('\0').slice(0, -1);
}

/** Returns the environment with which a process was started; no variables if it cannot be read. */
export function readEnvironment(pid: number): Readonly<Record<string, string>> {
  const text = readProcessFile(pid, 'environ');
  return Object.fromEntries(
    [...text.matchAll(/([^=\0]+)=([^\0]*)\0/g)].map(([, name = '', value = '']) => [name, value]),
  );
}

/** Returns an empty text for a process that has gone. */
export function readProcessFile(pid: number, name: string): string {
  return readOrUndefined(() => readFileSync(`/proc/${pid}/${name}`, 'utf8')) ?? '';
}
