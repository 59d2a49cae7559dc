// What the readers of verify share: the output of a program that a node may lack, and the result of a test.
import { z } from 'zod';
import { OperationalError, type Argv, type Exec } from '../../../lib/host/processes/exec.ts';
import { recordOf } from '../../../lib/record-schema.ts';

/**
 * The result of one attempt by a node to reach another node or a fence device, or to restore a WAL segment. `says` is
 * the outcome as text.
 */
export const connectionTestSchema = z.object({ to: z.string(), ok: z.boolean(), says: z.string() });
export type ConnectionTest = z.infer<typeof connectionTestSchema>;

export const reportTest = (to: string, problem: string | undefined): ConnectionTest => ({
  to,
  ok: problem === undefined,
  says: problem?.trim() ?? 'yes',
});

export const listOf = <Item extends z.ZodType>(item: Item) => z.array(item).readonly();
export const textsSchema = listOf(z.string());
export const valuesSchema = recordOf(z.string());

// A node runs all readers at once. If that overloads it, it must not look like one with a closed port.
export const connectSeconds = 20;
const programSeconds = 100;

/**
 * Returns the trimmed output, whatever the exit code; empty if the program is missing. Throws `OperationalError` after
 * a timeout, because a check would judge the empty text as an answer.
 */
export async function readOutput(exec: Exec, ...argv: Argv): Promise<string> {
  const { stdout, failure } = await exec({ argv, timeoutMs: programSeconds * 1000, maxOutputChars: 4 * 1024 * 1024 });
  if (failure === 'timed out') throw new OperationalError(`${argv[0]} has timed out after ${programSeconds} s`);
  return stdout.trim();
}

export async function readUserName(exec: Exec, uid: number): Promise<string> {
  return /^[^:]+/.exec(await readOutput(exec, 'getent', 'passwd', String(uid)))?.[0] ?? 'UNKNOWN';
}

/** Awaits the properties of an object, whose work runs at the same time. */
export async function awaitAll<T extends Record<string, unknown>>(
  work: T,
): Promise<{ [Key in keyof T]: Awaited<T[Key]> }> {
  const entries = Object.entries(work).map(async ([key, value]) => [key, await value] as const);
  return Object.fromEntries(await Promise.all(entries)) as { [Key in keyof T]: Awaited<T[Key]> };
}
