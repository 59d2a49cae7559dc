// Defines how a program is run on this host or another one, and what the run returns.
import { formatSize } from '../../units/size.ts';

/** A program and its arguments. No shell reads the arguments, so they need no quotes. */
export type Argv = readonly [string, ...string[]];

export type Command = {
  readonly argv: Argv;
  /** The text for the program's standard input. Secrets belong here, never in `argv`. */
  readonly input?: string;
  /** The path or the handle of a local file that is too large for memory. Its whole content follows `input`. */
  readonly inputFile?: string | number;
  /** Environment variables in addition to PATH and LC_ALL=C. The program inherits no other variables. */
  readonly env?: Readonly<Record<string, string>>;
  /** The working directory of the program. */
  readonly cwd?: string;
  /** The user who runs the program. */
  readonly as?: { readonly uid: number; readonly gid: number };
  /** The time after which the program is killed, in ms. The result does not wait for the program's descendants. */
  readonly timeoutMs?: number;
  /**
   * The size limit of each output stream in characters; 64 million by default. A program that writes more is killed and
   * counts as failed.
   */
  readonly maxOutputChars?: number;
  /** Receives each part of the standard error when it arrives. */
  readonly onErrorOutput?: (text: string) => void;
};

/** The result of a program. A non-zero exit code does not throw an exception. */
export type Result = {
  /** The exit code; undefined if the program was killed or could not be started. */
  readonly code: number | undefined;
  readonly stdout: string;
  /** The last part of the standard error, without control characters. */
  readonly stderr: string;
  /** Why there is no exit code. */
  readonly failure?:
    'timed out' | 'not found' | 'killed' | `wrote too much output (limit: ${string})` | `not started: ${string}`;
};

/** The exit code of timeout(1) when the time is up. */
export const timeoutExitCode = 124;

export function describeOutputExcess(maxChars: number): NonNullable<Result['failure']> {
  return `wrote too much output (limit: ${formatSize(maxChars)})`;
}

/** Runs a command on one host. The promise resolves even if the program fails. */
export type Exec = (command: Command) => Promise<Result>;

/**
 * A failure that is not a bug in cfha, such as a failed program or output in an unexpected form. The message is written
 * for an administrator.
 */
export class OperationalError extends Error {
  override readonly name = 'OperationalError';
}

/**
 * The PATH of every program that is started. The value is constant, so that the caller's environment has no influence.
 */
export const programPath = '/usr/sbin:/usr/bin:/sbin:/bin';

/** A program with its arguments, and the variables that it needs. */
export type Invocation = Pick<Command, 'argv' | 'env'>;
