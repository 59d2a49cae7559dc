// Runs a program for its output, where a failure is an answer too.
import type { Argv, Exec } from './exec.ts';

/** Returns the trimmed output; undefined if the program fails, is missing, or has not ended after `seconds`. */
export async function askProgram(exec: Exec, argv: Argv, seconds?: number): Promise<string | undefined> {
  const { code, stdout } = await exec({ argv, ...(seconds === undefined ? {} : { timeoutMs: seconds * 1000 }) });
  return code === 0 ? stdout.trim() : undefined;
}
