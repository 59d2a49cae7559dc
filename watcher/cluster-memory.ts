// Spares an idle node the programs that query Pacemaker. Pacemaker logs each change of the CIB or of a node attribute,
// so its answers stay the same until its log grows. A task that is about to change something asks Pacemaker itself.
import { lstatSync, statfsSync, statSync } from 'node:fs';
import { monotonicMs } from '../lib/host/clock.ts';
import { openRegularFile } from '../lib/host/files/open-file.ts';
import type { Argv, Exec, Result } from '../lib/host/processes/exec.ts';
import { defaultLogPath } from '../lib/pacemaker/failure-log.ts';

/** Returns an Exec that answers a repeated query from memory, and runs every other command. */
export type ClusterMemory = (exec: Exec) => Exec;

/** Both `logEnd` and `atMs` are from before the query. */
type Answer = { readonly result: Result; readonly logEnd: string | undefined; readonly atMs: number };

/** An older answer is asked for again, which shows whether the log is complete. */
const maxAgeMs = 60_000;
const minFreeBytes = 1024 ** 2;

/** Returns a text that changes with each line of the log; undefined if the log cannot grow. */
function readLogEnd(file: string): string | undefined {
  const log = statSync(file, { throwIfNoEntry: false });
  if (log?.isFile() !== true || log.nlink === 0) return undefined;
  const { bavail, bsize } = statfsSync(file);
  return bavail * bsize < minFreeBytes ? undefined : [log.ino, log.size, log.mtimeMs].join();
}

/** Returns a path to the log that stays usable when this process has given up root's rights. */
export function holdClusterLog(): string | undefined {
  if (lstatSync(defaultLogPath, { throwIfNoEntry: false })?.isFile() !== true) return undefined;
  return `/proc/self/fd/${openRegularFile(defaultLogPath)}`;
}

/** A question to another node's CIB proves something by its round trip, so it is always sent. */
const isQuery = (argv: Argv): boolean =>
  argv.includes('--query') &&
  (argv[0] === 'attrd_updater' || (argv[0] === 'cibadmin' && !argv.some((word) => word.startsWith('--node='))));

/** For an attribute that no node has, attrd_updater exits with 105, and in Pacemaker 2.1.5 with 78. */
const isAnswer = ([program]: Argv, { code }: Result): boolean =>
  code === 0 || (program === 'attrd_updater' && (code === 105 || code === 78));

/** The log is trusted once it has grown, and until it has missed a change. */
export function createClusterMemory(
  file: string | undefined,
  log: (line: string) => void,
  readClockMs = monotonicMs,
): ClusterMemory {
  if (file === undefined) return (exec) => exec;
  const answers = new Map<string, Answer>();
  const firstEnd = readLogEnd(file);
  let isLogComplete = true;
  const isUnchanged = ({ logEnd }: Answer): boolean =>
    isLogComplete && logEnd !== undefined && logEnd !== firstEnd && logEnd === readLogEnd(file);
  const compare = (known: Answer | undefined, { stdout }: Result): void => {
    if (known === undefined || known.result.stdout === stdout || !isUnchanged(known)) return;
    isLogComplete = false;
    log(`${defaultLogPath} lacks a change of the cluster, so Pacemaker is asked each time`);
  };
  return (exec) => async (command) => {
    if (!isQuery(command.argv)) return exec(command);
    const key = command.argv.join(' ');
    const atMs = readClockMs();
    const known = answers.get(key);
    if (known !== undefined && atMs - known.atMs < maxAgeMs && isUnchanged(known)) return known.result;
    answers.delete(key);
    const logEnd = readLogEnd(file);
    const result = await exec(command);
    if (!isAnswer(command.argv, result)) return result;
    compare(known, result);
    answers.set(key, { result, logEnd, atMs });
    return result;
  };
}
