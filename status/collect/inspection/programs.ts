// Runs the many programs of an inspection, any of which a node may lack.
import { OperationalError, type Argv, type Exec } from '../../../lib/host/processes/exec.ts';

/** A node runs all of them at once, which may overload it. */
const programSeconds = 100;

/**
 * Returns the trimmed output, whatever the exit code; empty if the program is missing. Throws `OperationalError` after
 * a timeout, because a condition would judge the empty text as an answer.
 */
export async function readOutput(exec: Exec, ...argv: Argv): Promise<string> {
  const { stdout, failure } = await exec({ argv, timeoutMs: programSeconds * 1000, maxOutputChars: 4 * 1024 * 1024 });
  if (failure === 'timed out') throw new OperationalError(`${argv[0]} has timed out after ${programSeconds} s`);
  return stdout.trim();
}

/** Awaits the properties of an object, whose work runs at the same time. */
export async function awaitAll<T extends Record<string, unknown>>(
  work: T,
): Promise<{ [Key in keyof T]: Awaited<T[Key]> }> {
  const entries = Object.entries(work).map(async ([key, value]) => [key, await value] as const);
  return Object.fromEntries(await Promise.all(entries)) as { [Key in keyof T]: Awaited<T[Key]> };
}
