// Keeps the administrator's terminal from the programs that cfha starts. With that terminal, a program of another user
// could read what root types, and type for root. credentials(7), ioctl_tty(2).
import { spawn, type ChildProcess } from 'node:child_process';
import { closeSync, readdirSync, readFileSync } from 'node:fs';
import { readOrUndefined } from '../files/bounded-read.ts';
import { programPath } from '../processes/exec.ts';
import { hasControllingTerminal } from '../processes/processes.ts';

/**
 * Calls `start`, which must pass `detached` on to spawn(). At a terminal the program so gets its own session, and still
 * ends with Ctrl-C or with this process. Otherwise the program stays in this process group, which Pacemaker kills when
 * an action times out.
 */
export function startWithoutTerminal<Child extends ChildProcess>(start: (detached: boolean) => Child): Child {
  if (!hasControllingTerminal()) return start(false);
  closeInheritedTerminals();
  const child = start(true);
  if (child.pid !== undefined) tieToProcess(child, child.pid);
  return child;
}

/**
 * Each line of input interrupts the process group $1. The end of the input, which even SIGKILL of the writer causes,
 * ends that group.
 */
const tieScript = 'while read -r _; do kill -s INT -- "-$1"; done; kill -s TERM -- "-$1"';

const ties = new Set<ChildProcess>();

function tieToProcess(child: ChildProcess, group: number): void {
  const tie = spawn('sh', ['-c', tieScript, 'cfha-tie', String(group)], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
    cwd: '/',
    env: { PATH: programPath },
  });
  tie.on('error', () => child.kill());
  if (tie.pid === undefined) return;
  tie.stdin.on('error', () => child.kill());
  tie.unref();
  if (ties.size === 0) process.prependListener('SIGINT', forwardInterrupt);
  ties.add(tie);
  child.on('exit', () => {
    tie.kill('SIGKILL');
    ties.delete(tie);
    if (ties.size === 0) process.off('SIGINT', forwardInterrupt);
  });
}

function forwardInterrupt(): void {
  for (const tie of ties) tie.stdin?.write('\n');
  if (process.listenerCount('SIGINT') > 1) return;
  // Without this listener the signal would have ended the process.
  process.off('SIGINT', forwardInterrupt).kill(process.pid, 'SIGINT');
}

/** O_CLOEXEC of open(2). */
const closeOnExec = 0o2000000;

/**
 * Closes the further descriptors of a terminal that the caller has left open, as `exec 200>&1` does. Node.js keeps only
 * descriptors with low numbers from its children.
 */
export function closeInheritedTerminals(): void {
  const { isatty } = process.getBuiltinModule('node:tty');
  const descriptors = (readOrUndefined(() => readdirSync('/proc/self/fd')) ?? []).map(Number);
  // In this order, because SELinux denies and logs the test for a terminal on Node.js's own descriptors of io_uring.
  for (const one of descriptors) if (one > 2 && isInheritable(one) && isatty(one)) closeSync(one);
}

/**
 * A process that has changed its user may be unable to read its flags, but has closed such descriptors at its start.
 */
function isInheritable(descriptor: number): boolean {
  const text = readOrUndefined(() => readFileSync(`/proc/self/fdinfo/${descriptor}`, 'utf8')) ?? '';
  const [, flags] = /^flags:\s*(\d+)/m.exec(text) ?? [];
  return flags !== undefined && (Number.parseInt(flags, 8) & closeOnExec) === 0;
}
