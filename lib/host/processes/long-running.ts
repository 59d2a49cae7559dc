// Runs a program in the background for as long as cfha needs it. The program ends when its standard input is closed.
import { createInterface } from 'node:readline';
import { execa } from 'execa';
import { programPath, type Argv } from './exec.ts';
import { cleanOutputEnd } from '../foreign-text.ts';

/** `release` ends the program and waits for its exit. `refused`: the output of a program that exited before it was ready. */
export type LockHolderStartResult = { readonly release: () => Promise<void> } | { readonly refused: string };

/**
 * Starts a program that takes a lock, and waits until the program prints the line `held`, which means that it has the lock. If the program
 * exits first, its output is returned as `refused`.
 */
export async function startLockHolder(argv: Argv): Promise<LockHolderStartResult> {
  const child = startWithPipe(argv);
  const started = new Promise<'started'>((resolve) => {
    let said = '';
    child.stdout.on('data', (bytes: Buffer) => {
      said += bytes.toString();
      if (/^held$/m.test(said)) resolve('started');
    });
  });
  const first = await Promise.race([started, child]);
  if (first !== 'started') return { refused: cleanOutputEnd(first.stdout || first.stderr) || 'the program ended' };
  return {
    release: async () => {
      child.stdin.end();
      await child;
    },
  };
}

/** `end` closes the program's input and waits for its exit. `end` returns the error output after a failure, otherwise undefined. */
type LineInputProgram = { readonly write: (line: string) => void; readonly end: () => Promise<string | undefined> };

/**
 * Starts a program that reads lines from its standard input. If root starts the program, it keeps running as root, even after this process
 * has changed to another user.
 */
export function startLineInputProgram(argv: Argv): LineInputProgram {
  const child = startWithPipe(argv);
  return {
    write: (line) => void child.stdin.write(`${line}\n`),
    end: async () => {
      child.stdin.end();
      const { failed, stderr } = await child;
      return failed ? cleanOutputEnd(stderr) : undefined;
    },
  };
}

/** `end` closes the program's input, and waits for `ended`. */
type LineDialogue = Pick<LineInputProgram, 'write'> & {
  readonly ended: Promise<unknown>;
  readonly end: () => Promise<unknown>;
};

/** Like `startLineInputProgram`, but `onLine` receives each line of the program's standard output, which is not collected. */
export function startLineDialogue([file, ...args]: Argv, onLine: (line: string) => void): LineDialogue {
  const child = execa(file, args, { ...pipeOptions, buffer: false, stderr: 'ignore' });
  createInterface({ input: child.stdout }).on('line', onLine);
  const ended = child.then(({ exitCode }) => exitCode);
  const end = (): Promise<unknown> => {
    child.stdin.end();
    return ended;
  };
  return { write: (line) => void child.stdin.write(`${line}\n`), ended, end };
}

/** Returns the lines of a program's output, until it ends or the signal is aborted. Throws if the program fails. */
export function followLines([file, ...args]: Argv, cancelSignal: AbortSignal): AsyncIterable<string> {
  return execa(file, args, { extendEnv: false, env, cwd: '/', stdin: 'ignore', buffer: false, cancelSignal });
}

const env = { PATH: programPath, LC_ALL: 'C' };

const pipeOptions = { reject: false, detached: true, extendEnv: false, env, cwd: '/', stdin: 'pipe' } as const;

function startWithPipe([file, ...args]: Argv) {
  return execa(file, args, pipeOptions);
}
