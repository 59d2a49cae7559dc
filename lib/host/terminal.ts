// The terminal of cfha: prints output, asks questions, and handles Ctrl-C. readline is imported statically, because
// import() cannot load anything once cfha is built as a Node.js single executable.
import { createInterface } from 'node:readline/promises';
import { describeCaller } from './login/caller.ts';
import { cleanLines } from './foreign-text.ts';
import { OperationalError } from './processes/exec.ts';
import { formatErrorMessage, getErrorCode } from './system-error.ts';

export type Output = { readonly out: (text: string) => void; readonly err: (text: string) => void };

export type Terminal = Output & {
  /** True after a request to stop cfha: Ctrl-C, SIGTERM or a lost terminal. */
  readonly stopping: () => boolean;
  /** Runs work that a request to stop does not interrupt. If such a request arrives, `notice` is printed. */
  readonly runUninterrupted: <T>(notice: string, work: () => Promise<T>) => Promise<T>;
  /** Asks a yes-no question; undefined without a terminal. */
  readonly ask: ((question: string) => Promise<boolean>) | undefined;
  /** Who runs cfha: `anna on db1`. */
  readonly caller?: string;
};

export const standardOutput: Output = {
  out: (text: string) => void process.stdout.write(cleanLines(text)),
  err: (text: string) => void process.stderr.write(cleanLines(text)),
};

/**
 * Where the administrator reads and types. `askForLine` is undefined without a terminal; `signal` withdraws its
 * question.
 */
export type Dialogue = Readonly<{
  output: Output;
  /** The administrator, if that is on another host. */
  caller?: string | undefined;
  askForLine: ((question: string, signal?: AbortSignal) => Promise<string>) | undefined;
}>;

export function getLocalDialogue(): Dialogue {
  return { output: standardOutput, askForLine: process.stdin.isTTY ? askAtTerminal : undefined };
}

/** Keeps a lost terminal or a closed pipe from crashing the process. */
export function surviveWriteErrors(): void {
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);
  process.stdout.once('error', reportFullOutput);
}

/**
 * A redirected output is incomplete on a full disk. The command continues, because it may be in the middle of a change.
 */
function reportFullOutput(error: unknown): void {
  if (['ENOSPC', 'EDQUOT'].includes(getErrorCode(error) ?? ''))
    standardOutput.err(`cfha: ${formatErrorMessage(error)}. The output is incomplete\n`);
}

/**
 * Returns the terminal. Reading its property `stopping` marks the running command as one that checks for a stop request
 * between its steps. After the first Ctrl-C, such a command finishes its present step and stops. Any other command
 * would never notice the request, so the first Ctrl-C ends it immediately. A second Ctrl-C, or a Ctrl-C at a prompt,
 * ends every command immediately, except during `runUninterrupted`. After a lost terminal (SIGHUP), `stopping` returns
 * true too.
 */
export function openTerminal({ output, askForLine, caller = describeCaller() }: Dialogue = getLocalDialogue()) {
  let mustStop = false;
  let stopsBetweenSteps = false;
  let questions = 0;
  let busyNotice: string | undefined;
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.on(signal, () => {
      if (busyNotice === undefined && (mustStop || questions > 0 || !stopsBetweenSteps)) process.exit(130);
      mustStop = true;
      output.err(busyNotice ?? '\nStopping after the current command. Press Ctrl-C again to stop now.\n');
    });
  }
  process.on('SIGHUP', () => {
    if (questions > 0) process.exit(130);
    mustStop = true;
  });
  surviveWriteErrors();
  const line =
    askForLine &&
    (async (text: string): Promise<string> => {
      questions += 1;
      return askForLine(text).finally(() => (questions -= 1));
    });
  return {
    ...output,
    arch: process.arch,
    pid: process.pid,
    root: process.getuid?.() === 0,
    caller,
    get stopping(): () => boolean {
      stopsBetweenSteps = true;
      return () => mustStop;
    },
    /** Runs short work that a request to stop does not interrupt. If such a request arrives, `notice` is printed. */
    runUninterrupted: async <T>(notice: string, work: () => Promise<T>): Promise<T> => {
      busyNotice = `\n${notice}\n`;
      return work().finally(() => (busyNotice = undefined));
    },
    /** Asks a yes-no question; undefined without a terminal. */
    ask: line && (async (text: string): Promise<boolean> => /^y(es)?$/i.test((await line(text)).trim())),
    /** Asks a question and returns the typed line; undefined without a terminal. */
    line,
  };
}

/**
 * Runs a command of cfha and returns its exit code. If `work` throws `OperationalError`, prints the error in one line
 * and returns 1.
 */
export async function runReportingErrors({ err }: Pick<Output, 'err'>, work: () => Promise<number>): Promise<number> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    err(`cfha: ${error.message}\n`);
    return 1;
  }
}

let isInputEnded = false;

/** Whether the last question got Ctrl-D or the end of the input, instead of a line. */
export const hasInputEnded = (): boolean => isInputEnded;

/** Asks a question and returns the typed line. After Ctrl-D, returns an empty line. */
async function askAtTerminal(text: string, signal?: AbortSignal): Promise<string> {
  const lines = createInterface({ input: process.stdin, output: process.stderr, signal });
  // During a prompt, Ctrl-C reaches readline and sends no SIGINT to the process.
  lines.on('SIGINT', () => {
    process.stderr.write('\n');
    process.exit(130);
  });
  const closed = new Promise<undefined>((resolve) => lines.once('close', () => resolve(undefined)));
  const typed = await Promise.race([lines.question(cleanLines(text)), closed]).finally(() => lines.close());
  isInputEnded = typed === undefined;
  if (isInputEnded) process.stderr.write('\n');
  return typed ?? '';
}
