// Runs programs on this host for cfha, with execa. The agent uses spawn.ts, which loads faster.
import { createReadStream } from 'node:fs';
import { Readable } from 'node:stream';
import { execa } from 'execa';
import { limits } from '../../limits.ts';
import { describeOutputExcess, programPath, type Command, type Result } from './exec.ts';
import { resolveOwnCall } from '../node-calls/own-program.ts';
import { cleanOutputEnd } from '../foreign-text.ts';
import { encodeLosslessly } from '../files/lossless-text.ts';

/** A command whose standard input can come from a local file, for input that is too large for memory. */
export type CommandWithInputFile = Command & {
  /** The file's content follows `input`. */
  readonly inputFile?: string;
  /** The handle of an open file, which is read from its beginning. */
  readonly inputHandle?: number;
};

/** Runs commands whose input may be a file. */
export type ExecWithInputFile = (command: CommandWithInputFile) => Promise<Result>;

/**
 * Runs a command on this host. The program has its own process group, so Ctrl-C at the terminal reaches only cfha. cfha
 * can then let the program finish before stopping.
 */
export const localExec: ExecWithInputFile = async (given) => {
  const command = resolveOwnCall(given);
  const [file, ...args] = command.argv;
  const maxBuffer = command.maxOutputChars ?? limits.programOutput.max;
  const running = execa(file, args, {
    reject: false,
    detached: true,
    stripFinalNewline: false,
    extendEnv: false,
    env: { PATH: programPath, LC_ALL: 'C', ...command.env },
    cwd: command.cwd ?? '/',
    maxBuffer,
    ...selectInput(command),
    ...(command.timeoutMs === undefined ? {} : { timeout: command.timeoutMs, killSignal: 'SIGKILL' as const }),
    ...command.as,
  });
  running.stderr.on('data', (bytes: Buffer) => command.onErrorOutput?.(bytes.toString()));
  const result = await running;
  const { stdout } = result;
  const stderr = cleanOutputEnd(result.stderr);
  if (result.isMaxBuffer) return { code: undefined, stdout, stderr, failure: describeOutputExcess(maxBuffer) };
  if (result.exitCode !== undefined) return { code: result.exitCode, stdout, stderr };
  return { code: undefined, stdout, stderr, failure: classifyFailure(result) };
};

function selectInput({
  input = '',
  inputFile,
  inputHandle,
}: CommandWithInputFile): { input: Uint8Array | Readable } | { inputFile: string } {
  if (inputHandle !== undefined)
    return { input: createReadStream('', { fd: inputHandle, autoClose: false, start: 0 }) };
  if (inputFile === undefined) return { input: encodeLosslessly(input) };
  return input === '' ? { inputFile } : { input: Readable.from(readAfter(input, inputFile), { objectMode: false }) };
}

async function* readAfter(text: string, file: string): AsyncGenerator<Uint8Array> {
  yield encodeLosslessly(text);
  yield* createReadStream(file) as AsyncIterable<Uint8Array>;
}

function classifyFailure(result: { timedOut: boolean; code?: string | undefined }): NonNullable<Result['failure']> {
  if (result.timedOut) return 'timed out';
  return result.code === 'ENOENT' || result.code === 'EACCES' ? 'not found' : 'killed';
}
