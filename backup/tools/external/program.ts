// Runs pgBackRest or Barman. Both tools exit with 0 after a warning, so their warnings are printed for the
// administrator.
import { createReadStream } from 'node:fs';
import { stat, type FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import { OperationalError, type Argv, type Result } from '../../../lib/host/processes/exec.ts';
import type { Job } from '../../../lib/jobs/job.ts';
import { formatLastOutputLines, tryProgram } from '../../../lib/jobs/programs.ts';
import { formatLimit, limits, type Limit } from '../../../lib/limits.ts';
import { megabyte } from '../../../lib/units/size.ts';
import { openToRead, withTemporaryDirectory } from '../../work-directory.ts';

/**
 * A tool has failed, or has delivered a damaged file. A check reports this error as damage; a missing or killed program
 * is no damage.
 */
export class ToolError extends OperationalError {}

export type ToolProgram = {
  /** Returns the result, even for a non-zero exit code. */
  readonly attempt: (...words: readonly string[]) => Promise<Result>;
  /** Returns the standard output. Throws `ToolError` for a non-zero exit code. */
  readonly run: (...words: readonly string[]) => Promise<string>;
  /** Like `run`, for a WAL file: calls `use` with the path of a temporary file that has the output. */
  readonly withOutput: <T>(words: readonly string[], use: (path: string) => Promise<T>) => Promise<T>;
  /** Like `run`, for a manifest or a listing: passes each line to `take`. */
  readonly readLines: (words: readonly string[], take: (line: string) => void) => Promise<void>;
  /** Prints a warning, unless it has been printed already. */
  readonly warn: (text: string) => void;
};

/** Returns the words before a program that save its output in a file, up to one byte beyond the limit. */
function saveOutputArgv(file: string, { max }: Limit): Argv {
  return ['bash', '--norc', '-o', 'pipefail', '-c', `"$@" | head -c ${max + 1} >"$0"`, file];
}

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
  const requireSuccess = (result: Result): Result => {
    if (result.code !== 0) throw new ToolError(`${name} failed: ${describeFailure(result)}`);
    return result;
  };
  const readOutput = <T>(words: readonly string[], limit: Limit, read: (file: string) => Promise<T>): Promise<T> =>
    withTemporaryDirectory(async (folder) => {
      const file = join(folder, 'output');
      const result = await attempt([...saveOutputArgv(file, limit), ...command, ...words]);
      // The limit comes first, because a program fails when its output is cut off.
      await requireFile(file, limit, `the output of ${name}`);
      requireSuccess(result);
      return read(file);
    });
  return {
    attempt: (...words) => attempt([...command, ...words]),
    run: async (...words) => requireSuccess(await attempt([...command, ...words])).stdout,
    withOutput: (words, use) => readOutput(words, limits.toolFile, use),
    readLines: (words, take) => readOutput(words, limits.toolManifest, (file) => readManifestLines(file, take)),
    warn,
  };
}

/** Throws `ToolError` for a pipe, a device or a file beyond the limit. `what` names the file in that error. */
async function requireFile(path: string, limit: Limit, what = path): Promise<void> {
  const found = await stat(path);
  if (!found.isFile()) throw new ToolError(`${what} is not a regular file`);
  if (found.size > limit.max) throw new ToolError(`${what} is larger than ${formatLimit(limit)}`);
}

export async function openToolFile(path: string): Promise<FileHandle> {
  await requireFile(path, limits.toolFile);
  return openToRead(path);
}

/** Calls `take` for each line. Returns false, and stops, at a line that is longer than `maxBytes`. */
async function forEachLine(path: string, maxBytes: number, take: (line: string) => void): Promise<boolean> {
  let rest = Buffer.alloc(0);
  for await (const chunk of createReadStream(path, { highWaterMark: megabyte }) as AsyncIterable<Buffer>) {
    const bytes = Buffer.concat([rest, chunk]);
    let from = 0;
    for (let end = bytes.indexOf(10); end >= 0; from = end + 1, end = bytes.indexOf(10, from))
      take(bytes.toString('utf8', from, end));
    rest = bytes.subarray(from);
    if (rest.length > maxBytes) return false;
  }
  take(rest.toString());
  return true;
}

/** A manifest has a line for each file of the database, and must not fill the node's memory. */
export async function readManifestLines(path: string, take: (line: string) => void): Promise<void> {
  await requireFile(path, limits.toolManifest);
  if (!(await forEachLine(path, limits.manifestLine.max, take)))
    throw new ToolError(`the manifest has a line of more than ${formatLimit(limits.manifestLine)}`);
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
