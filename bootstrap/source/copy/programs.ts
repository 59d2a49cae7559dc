// Runs the programs of a move on the node. Their output keeps its bytes, because the names and the rows of a source may
// have any encoding (lossless-text.ts).
import { replaceFile } from '../../../lib/host/files/disk.ts';
import { decodeLosslessly } from '../../../lib/host/files/lossless-text.ts';
import { getOwnIdentity } from '../../../lib/host/identity.ts';
import { describeOutputExcess, OperationalError, type Argv, type Result } from '../../../lib/host/processes/exec.ts';
import { runStreamed, type StreamedCommand } from '../../../lib/host/processes/spawn.ts';

export type ProgramOptions = Omit<StreamedCommand, 'argv' | 'onOutput'>;

/** The inventory of a database with a million tables fits, and a text of Node.js can hardly be longer. */
const maxOutputBytes = 500 * 2 ** 20;

/** Node.js passes only UTF-8 as an argument, but the path of a tablespace may have any bytes. xargs passes these. */
function passBytes(argv: Argv): Pick<StreamedCommand, 'argv' | 'input'> {
  const at = argv.findIndex((word) => !word.isWellFormed());
  if (at < 0) return { argv };
  const input = argv.slice(at).map((word) => `${word}\0`);
  return {
    argv: ['xargs', '--null', '--exit', `--max-args=${input.length}`, ...argv.slice(0, at)],
    input: input.join(''),
  };
}

/** Throws the reason of `signal`, if that has ended the program. */
export async function tryProgram(argv: Argv, options: ProgramOptions = {}): Promise<Result> {
  const { signal, maxOutputChars: most = maxOutputBytes } = options;
  const excess = new AbortController();
  const chunks: Buffer[] = [];
  let bytes = 0;
  const onOutput = (chunk: Buffer): void => {
    bytes += chunk.length;
    if (bytes > most) excess.abort();
    else chunks.push(chunk);
  };
  const ends = AbortSignal.any(signal === undefined ? [excess.signal] : [excess.signal, signal]);
  const result = await runStreamed({ ...options, ...passBytes(argv), onOutput, signal: ends });
  signal?.throwIfAborted();
  if (excess.signal.aborted) return { ...result, code: undefined, failure: describeOutputExcess(most) };
  const stderr = result.failure === 'not found' ? `${argv[0]}: not found` : result.stderr;
  return { ...result, stdout: decodeLosslessly(Buffer.concat(chunks)), stderr };
}

export function describeFailure({ code, stderr, failure }: Result): string {
  return stderr.trim() || (failure ?? `exit code ${String(code)}`);
}

/** Returns the output. Throws `OperationalError` with the program's own words. */
export function expectSuccess(result: Result): string {
  if (result.code !== 0) throw new OperationalError(describeFailure(result));
  return result.stdout;
}

export async function runProgram(argv: Argv, options?: ProgramOptions): Promise<string> {
  return expectSuccess(await tryProgram(argv, options));
}

/** Writes lines or bytes into a file that only this user can read. */
export function writePrivateFile(file: string, content: readonly string[] | Buffer): void {
  const whole = Buffer.isBuffer(content) ? content : content.map((line) => `${line}\n`).join('');
  replaceFile(file, whole, { ...getOwnIdentity(), mode: 0o600 });
}
