// Runs a program of the checkout in a process group of its own, so that all that it has started ends with it.
import { spawn, type ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import { root } from '../../harness/checkout.ts';

/** `share`: the part of its time in which an idle program had a processor; 1 for any other program. */
export type Ran = Readonly<{ code: number; lines: readonly string[]; share: number }>;

type RunOptions = Readonly<{
  /** The program is stopped after this time without any output. */
  silentMinutes: number;
  onLine?: ((line: string) => void) | undefined;
  /** The program gets only processor time that others leave. */
  isIdle?: boolean | undefined;
}>;

export const stopSignals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/**
 * With autogroups, the kernel compares the priorities of sessions, and `nice` alone counts only within one: sched(7).
 */
const idle = [
  'bash',
  '-c',
  '{ echo 19 >/proc/self/autogroup; } 2>/dev/null; TIMEFORMAT=cpu=%P; time nice -n 19 "$@"',
  'bash',
];

/** Runs `node` with these arguments. */
export async function runNode(args: readonly string[], { silentMinutes, onLine, isIdle }: RunOptions): Promise<Ran> {
  const [program = '', ...words] = [...(isIdle ? idle : []), process.execPath, ...args];
  const child = spawn(program, words, { cwd: root, detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
  const lines: string[] = [];
  const hung = `FAIL stopped after ${silentMinutes} minutes without output`;
  let share = 1;
  const note = (line: string): void => {
    if (isIdle && /^cpu=\d/.test(line)) {
      share = Math.min(1, parseFloat(line.slice('cpu='.length)) / 100);
      return;
    }
    silence.refresh();
    lines.push(line);
    onLine?.(line);
  };
  const silence = setTimeout(() => {
    note(hung);
    stop(child);
  }, silentMinutes * 60_000);
  for (const stream of [child.stdout, child.stderr]) createInterface({ input: stream }).on('line', note);
  const pass = (signal: NodeJS.Signals): void => signalGroup(child, signal);
  for (const signal of stopSignals) process.on(signal, pass);
  const code = await exitCode(child);
  clearTimeout(silence);
  for (const signal of stopSignals) process.off(signal, pass);
  return { lines, share, code: lines.includes(hung) ? 124 : code };
}

/** Runs a program that prepares or tidies up, and returns its lines. Throws them if it fails. */
export async function mustRunNode(...args: readonly string[]): Promise<readonly string[]> {
  const { code, lines } = await runNode(args, { silentMinutes: 30 });
  if (code !== 0) throw new Error(`${args.join(' ')}: exit code ${code}\n${lines.join('\n')}`);
  return lines;
}

function exitCode(child: ChildProcess): Promise<number> {
  return new Promise((resolve) => {
    child.once('error', () => resolve(127));
    // In a starved process the timer is due before the last output is read, so one more poll comes first.
    child.once('exit', () => setTimeout(() => setImmediate(destroyStreams, child), 2000).unref());
    child.once('close', (code, signal) => resolve(code ?? (signal === null ? 1 : 128)));
  });
}

/** A daemon that a part left behind holds its output open; we do not wait for it. */
function destroyStreams(child: ChildProcess): void {
  child.stdout?.destroy();
  child.stderr?.destroy();
}

const patienceMs = 60_000;

/** First kindly, so that a testbed is taken down. */
function stop(child: ChildProcess): void {
  signalGroup(child, 'SIGTERM');
  setTimeout(() => signalGroup(child, 'SIGKILL'), patienceMs).unref();
}

function signalGroup(child: ChildProcess, signal: NodeJS.Signals): void {
  if (child.pid === undefined) return;
  try {
    process.kill(-child.pid, signal);
  } catch {
    // the group is gone
  }
}
