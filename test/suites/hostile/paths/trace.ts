// Which paths an action touches, seen by strace: the paths themselves and every parent, as far as postgres could put
// something there.
import { lstatSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { Owner } from '../../../harness/postgres/base.ts';

/** Programs that run as the server's user and go through its data: what they touch is the server's own. */
const serverPrograms = /\/(postgres|pg_rewind|pg_basebackup|find|tar|initdb)$/;

/**
 * -y prints the directory that a path is relative to. With -D the call ends with the action, although a traced server
 * still runs.
 */
export const straceArgv = (file: string): readonly string[] => [
  '-D',
  '-f',
  '-qq',
  '-y',
  '-s',
  '4096',
  '-e',
  'signal=none',
  '-e',
  'trace=%file,%process,setuid,setresuid',
  '-o',
  file,
];

type Call = { readonly pid: string; readonly name: string; readonly words: string };

/**
 * The paths in the lines of a trace, absolute, each once; without those that PostgreSQL's own programs touch in their
 * data.
 */
export function pathsIn(lines: readonly string[]): ReadonlySet<string> {
  const calls = lines.flatMap(callsIn);
  const servers = marked(calls, (call) => call.name === 'execve' && serverPrograms.test(pathsOf(call)[0] ?? ''));
  return new Set(calls.filter((call) => !servers.has(call)).flatMap(pathsOf));
}

/** PostgreSQL's programs in a directory that were run by a process which had not become another user. */
export function programsOfRoot(lines: readonly string[], directory: string): readonly string[] {
  const calls = lines.flatMap(callsIn);
  // setpriv uses setresuid. seteuid does too, but leaves the real and the saved id, which it gives as -1.
  const others = marked(calls, ({ name, words }) =>
    name === 'setresuid' ? /^([1-9]\d*), \1, \1\b/.test(words) : name === 'setuid' && /^[1-9]/.test(words),
  );
  const programs = calls.filter((call) => call.name === 'execve' && !others.has(call)).flatMap(pathsOf);
  return [...new Set(programs.filter((program) => program.startsWith(`${directory}/`)))];
}

/**
 * The calls of a process from the one that marks it on, and all of its children after that. A child may be seen before
 * its number is.
 */
function marked(calls: readonly Call[], marks: (call: Call) => boolean): ReadonlySet<Call> {
  const parents = new Map(calls.flatMap((call) => (childOf(call) === undefined ? [] : [[childOf(call), call.pid]])));
  const state = new Map<string | undefined, boolean>();
  const found = new Set<Call>();
  for (const call of calls) {
    const before = state.get(call.pid) ?? state.get(parents.get(call.pid)) ?? false;
    state.set(call.pid, before || marks(call));
    if (state.get(call.pid) === true) found.add(call);
  }
  return found;
}

const childOf = ({ name, words }: Call): string | undefined =>
  /^(?:clone3?|v?fork)$/.test(name) ? / = (\d+)/.exec(words)?.[1] : undefined;

function callsIn(line: string): readonly Call[] {
  const [, pid, name, words = ''] = /^(\d+) +(?:<\.\.\. )?(\w+)[ (](.*)$/.exec(line) ?? [];
  return pid === undefined || name === undefined ? [] : [{ pid, name, words }];
}

/**
 * A path is absolute, or follows the descriptor of its directory; of other texts there are arguments and what a link
 * leads to.
 */
function pathsOf({ name, words }: Call): readonly string[] {
  const texts = [...words.matchAll(/(?:<([^>]*)>, )?"((?:[^"\\]|\\.)*)"/g)];
  const paths = texts.flatMap(([, directory, text = '']) =>
    directory !== undefined || text.startsWith('/') ? [resolve(directory ?? '/', unescaped(text))] : [],
  );
  return /^(execve|readlink)/.test(name) ? paths.slice(0, 1) : paths;
}

function unescaped(text: string): string {
  const bytes = text.replaceAll(/\\([0-7]{1,3})/g, (_, octal: string) =>
    String.fromCharCode(Number.parseInt(octal, 8)),
  );
  return bytes.replaceAll(/\\(["\\])/g, '$1');
}

/** The path and its parents at which this user could put something. */
export function targetsOf(path: string, user: Owner): readonly string[] {
  const above = dirname(path);
  if (above === path) return [];
  return [...targetsOf(above, user), ...(isOpenTo(above, user) ? [path] : [])];
}

/** A directory that does not exist is made by who may write above it. */
function isOpenTo(directory: string, user: Owner): boolean {
  const entry = lstatSync(directory, { throwIfNoEntry: false });
  if (entry === undefined) return directory !== '/' && isOpenTo(dirname(directory), user);
  if (!entry.isDirectory()) return false;
  if (entry.uid === user.uid) return (entry.mode & 0o200) !== 0;
  return entry.gid === user.gid ? (entry.mode & 0o020) !== 0 : (entry.mode & 0o002) !== 0;
}

/**
 * A clone verifies one data directory and removes another, and treats their thousand files alike. Returns the paths
 * with only one directory, one file and the agent's own files of each such tree. A rejoin also measures the files of all
 * tables alike, so only that of one table stays.
 */
export function thinWalkedTrees(paths: readonly string[]): readonly string[] {
  const trees = paths.flatMap((path) => /^(.*\.cfp[^/]*\/)base\/1$/.exec(path)?.[1] ?? []);
  const isExample = (path: string): boolean => /\/(global|pg_control|standby\.signal|[^/]*\.cfpgsql-new)$/.test(path);
  const isOtherTable = (path: string): boolean => /\/base\/\d+\/[^/]+$/.test(path) && !path.endsWith('/base/1/1259');
  return paths.filter(
    (path) => isExample(path) || !(isOtherTable(path) || trees.some((tree) => path.startsWith(tree))),
  );
}
