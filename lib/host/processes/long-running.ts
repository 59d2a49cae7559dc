// Runs a program in the background for as long as cfha needs it. The program ends when its standard input is closed.
import { createInterface } from 'node:readline';
import { execa } from 'execa';
import { startConversation } from '../relay/conversation.ts';
import { programPath, type Argv } from './exec.ts';
import { cleanOutputEnd } from '../foreign-text.ts';

export type LockHolder = Readonly<{
  pid?: number | undefined;
  write: (line: string) => void;
  readOutput: () => string;
  /** Returns false if the program ends without printing this line. */
  waitForLine: (line: string) => Promise<boolean>;
  ended: Promise<unknown>;
  /** Ends the program, and waits for its exit. */
  release: () => Promise<void>;
}>;

/** The output and the exit code of a program that exited before it was ready. */
export type LockRefusal = Readonly<{ refused: string; code: number | undefined }>;

export type LockHolderStartResult = LockHolder | LockRefusal;

/**
 * Starts a program that takes a lock, and waits until the program prints the line `held`, which means that it has the
 * lock. After `signal`, this process no longer waits for the program, which ends by itself when it reads the end of its
 * input.
 */
export async function startLockHolder(
  argv: Argv,
  signal?: AbortSignal,
  variables: Readonly<Record<string, string>> = {},
): Promise<LockHolderStartResult> {
  const waiting = new Map<string, (isPrinted: boolean) => void>();
  let [output, errors] = ['', ''];
  const command = { argv, env: variables };
  const { pid, write, endInput, detach, ended } = startConversation(command, {
    onLine: (line) => {
      if (line !== '') output += `${line}\n`;
      waiting.get(line)?.(true);
    },
    onErrorOutput: (text) => (errors = cleanOutputEnd(errors + text)),
  });
  signal?.addEventListener('abort', detach);
  const isOver = ended.then(() => signal?.removeEventListener('abort', detach)).then(() => false);
  const waitForLine = (line: string): Promise<boolean> =>
    Promise.race([new Promise<boolean>((resolve) => waiting.set(line, resolve)), isOver]);
  if (!(await waitForLine('held')))
    return { refused: cleanOutputEnd(output || errors).trim() || 'the program ended', code: await ended };
  const release = async (): Promise<void> => {
    endInput();
    await ended;
  };
  return { pid, write, readOutput: () => output, waitForLine, ended, release };
}

/**
 * `end` closes the program's input and waits for its exit. `end` returns the error output after a failure, otherwise
 * undefined.
 */
type LineInputProgram = { readonly write: (line: string) => void; readonly end: () => Promise<string | undefined> };

/**
 * Starts a program that reads lines from its standard input. If root starts the program, it keeps running as root, even
 * after this process has changed to another user.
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

/**
 * Like `startLineInputProgram`, but `onLine` receives each line of the program's standard output, which is not
 * collected.
 */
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
