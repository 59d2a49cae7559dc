// Exchanges lines with a program that may hang, such as ssh to a host that has lost its power.
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { programPath, type Invocation } from '../processes/exec.ts';

export type Conversation = Readonly<{
  pid?: number | undefined;
  write: (line: string) => void;
  endInput: () => void;
  /** Ends the program, and waits for none of its output. */
  abandon: () => void;
  /** Closes the pipes, and lets this process exit while the program still runs. */
  detach: () => void;
  /** The exit code, after all output; undefined if the program was killed or could not be started. */
  ended: Promise<number | undefined>;
}>;

type Listeners = Readonly<{ onLine: (line: string) => void; onErrorOutput: (text: string) => void }>;

/** The program has its own session, so Ctrl-C reaches only cfha. */
export function startConversation(
  { argv: [file, ...args], env }: Invocation,
  { onLine, onErrorOutput }: Listeners,
): Conversation {
  const child = spawn(file, args, { detached: true, cwd: '/', env: { PATH: programPath, LC_ALL: 'C', ...env } });
  createInterface({ input: child.stdout }).on('line', onLine);
  child.stderr.setEncoding('utf8').on('data', onErrorOutput);
  child.on('error', ({ message }) => onErrorOutput(`${message}\n`));
  // A write fails if the program has ended, which `ended` reports.
  child.stdin.on('error', () => undefined);
  return {
    pid: child.pid,
    write: (line) => void child.stdin.write(`${line}\n`),
    endInput: () => void child.stdin.end(),
    abandon: () => {
      child.kill('SIGKILL');
      // A child of the program, such as ssh's ProxyCommand, may keep the pipes open.
      for (const pipe of child.stdio) pipe?.destroy();
    },
    detach: () => {
      for (const pipe of child.stdio) pipe?.destroy();
      child.unref();
    },
    ended: new Promise((resolve) => child.on('close', (code) => resolve(code === null || code < 0 ? undefined : code))),
  };
}
