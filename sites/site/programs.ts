// Runs the programs that the commands of a site need, and waits for their effects.
import { OperationalError, type Argv, type Exec, type Result } from '../../lib/host/processes/exec.ts';

/**
 * Runs a program for at most `seconds`, and returns its standard output. Throws `OperationalError` if the program
 * fails.
 */
export async function runProgram({ exec }: { readonly exec: Exec }, argv: Argv, seconds: number): Promise<string> {
  return expectProgramOutput(argv, await exec({ argv, timeoutMs: seconds * 1000 }));
}

/** Returns the standard output of a program. Throws `OperationalError` if the program has failed. */
export function expectProgramOutput(argv: Argv, { code, stdout, stderr, failure }: Result): string {
  if (code === 0) return stdout;
  const message = stderr.trim().split('\n').pop() ?? '';
  throw new OperationalError(`${argv.join(' ')}: ${failure ?? (message === '' ? `exit code ${code}` : message)}`);
}

/** Stops a unit, if systemd knows it. systemctl exits with 5 for an unknown unit. */
export async function stopUnitIfKnown(exec: Exec, unit: string): Promise<void> {
  const argv: Argv = ['systemctl', 'stop', unit];
  const result = await exec({ argv, timeoutMs: 60_000 });
  if (result.code !== 5) expectProgramOutput(argv, result);
}
