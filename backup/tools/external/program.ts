// Runs pgBackRest or Barman. Both tools exit with 0 after a warning, so their warnings are printed for the administrator.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { OperationalError, type Argv, type Result } from '../../../lib/host/processes/exec.ts';
import type { Job } from '../../../lib/jobs/job.ts';
import { formatLastOutputLines, tryProgram } from '../../../lib/jobs/programs.ts';
import { withTemporaryDirectory } from '../../work-directory.ts';

/** A tool has failed, or has delivered a damaged file. A check reports this error as damage; a missing or killed program is no damage. */
export class ToolError extends OperationalError {}

export type ToolProgram = {
  /** Returns the result, even for a non-zero exit code. */
  readonly attempt: (...words: readonly string[]) => Promise<Result>;
  /** Returns the standard output. Throws `ToolError` for a non-zero exit code. */
  readonly run: (...words: readonly string[]) => Promise<string>;
  /** Like `run`, for binary output, or for output of any size. */
  readonly readBytes: (...words: readonly string[]) => Promise<Buffer>;
  /** Prints a warning, unless it has been printed already. */
  readonly warn: (text: string) => void;
};

/** `command`: the program, and the options that each call gets. `handled`: a warning whose cause cfha removes. */
export function openToolProgram(job: Job, command: Argv, handled?: RegExp): ToolProgram {
  const [name] = command;
  const printed = new Set<string>();
  const warn = (text: string): void => {
    if (!printed.has(text) && handled?.test(text) !== true) job.progress(`warning: ${text}`);
    printed.add(text);
  };
  const attempt = async (argv: Argv): Promise<Result> => {
    const result = await tryProgram(job, argv);
    for (const [, text = ''] of result.stderr.matchAll(/^(?:P\d+ +)? *WARN(?:ING)?: (.*)/gm)) warn(`${name}: ${text}`);
    return result;
  };
  const run = async (argv: Argv): Promise<string> => {
    const result = await attempt(argv);
    if (result.code !== 0) throw new ToolError(`${name} failed: ${describeFailure(result)}`);
    return result.stdout;
  };
  return {
    attempt: (...words) => attempt([...command, ...words]),
    run: (...words) => run([...command, ...words]),
    readBytes: (...words) =>
      withTemporaryDirectory(async (folder) => {
        const file = join(folder, 'output');
        await run(['sh', '-c', 'exec "$@" >"$0"', file, ...command, ...words]);
        return readFile(file);
      }),
    warn,
  };
}

/** Returns the first error and its next lines. The last lines of both tools are only hints. */
export function describeFailure(result: Result): string {
  const [error] = /(ERROR|EXCEPTION): .*(\n.*){0,3}/.exec(result.stderr) ?? [];
  return error?.trim().replaceAll(/\s*\n\s*/g, '; ') ?? formatLastOutputLines(result);
}

/** Returns the result of `work`, or its `ToolError`. So one bad file or backup does not end the work on the others. */
export async function catchToolError<T>(work: Promise<T>): Promise<T | ToolError> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof ToolError) return error;
    throw error;
  }
}
