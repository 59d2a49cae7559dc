// Runs a program whose failure ends the work of a node call.
import { OperationalError, type Argv, type Command, type Exec, type Result } from './exec.ts';

/** Returns the last lines that a failed program has printed. pcs prints advice after the cause, so one is too few. */
export function describeFailedRun([program]: Argv, { code, stdout, stderr, failure }: Result): string {
  const said = (stderr.trim() || stdout.trim()).split('\n').slice(-6).join('\n');
  return said || `${program}: ${failure ?? `exit code ${String(code)}`}`;
}

/** Returns the standard output. Throws `OperationalError` with the program's own words unless it exits with 0. */
export async function runChecked(exec: Exec, argv: Argv, options: Omit<Command, 'argv'> = {}): Promise<string> {
  const result = await exec({ argv, ...options });
  if (result.code !== 0) throw new OperationalError(describeFailedRun(argv, result));
  return result.stdout;
}

/** Runs a program that answers a question by its exit code. */
export async function succeeds(exec: Exec, argv: Argv): Promise<boolean> {
  return (await exec({ argv })).code === 0;
}
