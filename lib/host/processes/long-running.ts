// Exchanges lines with a program that runs for as long as cfha needs it. The program may hang, as ssh does when its host
// has lost its power.
import { createInterface } from 'node:readline';
import { cleanOutputEnd } from '../foreign-text.ts';
import { startWithoutTerminal } from '../isolation/own-session.ts';
import { OperationalError, type Argv, type Invocation } from './exec.ts';
import { startProgram } from './spawn.ts';

export type Conversation = Readonly<{
  pid?: number | undefined;
  write: (line: string) => void;
  /** Closes the program's input, and returns `ended`. */
  end: () => Promise<number | undefined>;
  /** Ends the program, and waits for none of its output. */
  abandon: () => void;
  /** Closes the pipes, and lets this process exit while the program still runs. */
  detach: () => void;
  /** The exit code, after all output; undefined if the program was killed or could not be started. */
  ended: Promise<number | undefined>;
  /** Returns the last part of the standard error. */
  readErrors: () => string;
}>;

type Listeners = Readonly<{ onLine?: (line: string) => void; onErrorOutput?: (text: string) => void }>;

/**
 * The program has its own session, so Ctrl-C reaches only cfha. If root starts the program, it keeps running as root,
 * even after this process has changed to another user.
 */
export function startConversation(command: Invocation, { onLine, onErrorOutput }: Listeners = {}): Conversation {
  const child = startProgram(command, 'pipe', true);
  let errors = '';
  const takeErrors = (text: string): void => {
    errors = cleanOutputEnd(errors + text);
    onErrorOutput?.(text);
  };
  createInterface({ input: child.stdout }).on('line', (line) => onLine?.(line));
  child.stderr.setEncoding('utf8').on('data', takeErrors);
  child.on('error', ({ message }) => takeErrors(`${message}\n`));
  // A write fails if the program has ended, which `ended` reports.
  child.stdin?.on('error', () => undefined);
  const ended = new Promise<number | undefined>((resolve) =>
    child.on('close', (code) => resolve(code === null || code < 0 ? undefined : code)),
  );
  return {
    pid: child.pid,
    write: (line) => void child.stdin?.write(`${line}\n`),
    end: () => {
      child.stdin?.end();
      return ended;
    },
    abandon: () => {
      child.kill('SIGKILL');
      // A child of the program, such as ssh's ProxyCommand, may keep the pipes open.
      for (const pipe of child.stdio) pipe?.destroy();
    },
    detach: () => {
      for (const pipe of child.stdio) pipe?.destroy();
      child.unref();
    },
    ended,
    readErrors: () => errors,
  };
}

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
  let output = '';
  const onLine = (line: string): void => {
    if (line !== '') output += `${line}\n`;
    waiting.get(line)?.(true);
  };
  const { pid, write, end, detach, ended, readErrors } = startConversation({ argv, env: variables }, { onLine });
  signal?.addEventListener('abort', detach);
  const isOver = ended.then(() => signal?.removeEventListener('abort', detach)).then(() => false);
  const waitForLine = (line: string): Promise<boolean> =>
    Promise.race([new Promise<boolean>((resolve) => waiting.set(line, resolve)), isOver]);
  if (!(await waitForLine('held')))
    return { refused: cleanOutputEnd(output || readErrors()).trim() || 'the program ended', code: await ended };
  const release = async (): Promise<void> => {
    await end();
  };
  return { pid, write, readOutput: () => output, waitForLine, ended, release };
}

/** Returns the lines of a program's output, until it ends or the signal is aborted. Throws unless it ends well. */
export async function* followLines(argv: Argv, signal: AbortSignal): AsyncIterable<string> {
  signal.throwIfAborted();
  const child = startWithoutTerminal((detached) => startProgram({ argv }, 'ignore', detached));
  const ended = new Promise<Error | number | string | null>((resolve) =>
    child.on('error', resolve).on('exit', (code, killedBy) => resolve(code ?? killedBy)),
  );
  try {
    if (child.pid !== undefined) {
      child.stderr.resume();
      yield* createInterface({ input: child.stdout, signal });
    }
    signal.throwIfAborted();
    const outcome = await ended;
    if (outcome !== 0) throw new OperationalError(`${argv[0]} has ended with ${String(outcome)}`);
  } finally {
    child.kill();
  }
}
