// Reads the output of a program as bytes, which an `Exec` would decode as text.
import { spawnSync } from 'node:child_process';
import { getErrorCode } from '../system-error.ts';
import { programPath, type Argv } from './exec.ts';

type Reading = Readonly<{ maxBytes: number; seconds: number; input?: Buffer }>;

/** Returns the first `maxBytes` of the output; undefined if the program fails before. Blocks this process meanwhile. */
export function readProgramBytes([program, ...words]: Argv, { maxBytes, seconds, input }: Reading): Buffer | undefined {
  const { status, stdout, error } = spawnSync(program, words, {
    cwd: '/',
    env: { PATH: programPath, LC_ALL: 'C' },
    stdio: ['pipe', 'pipe', 'ignore'],
    input: input ?? '',
    maxBuffer: maxBytes,
    timeout: seconds * 1000,
    killSignal: 'SIGKILL',
  });
  return status === 0 || (error && getErrorCode(error) === 'ENOBUFS') ? stdout.subarray(0, maxBytes) : undefined;
}
