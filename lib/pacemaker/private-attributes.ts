// Private node attributes. Pacemaker copies such an attribute to all nodes, never writes it to the CIB, and forgets it
// when the node leaves.
import type { Argv, Exec } from '../host/processes/exec.ts';

/**
 * `parse` returns undefined for a value that it does not understand. A value has no character that attrd_updater would
 * escape.
 */
type Query<T> = { readonly name: string; readonly timeoutMs: number; readonly parse: (value: string) => T | undefined };

export function publishPrivatelyArgv(name: string, value: string): Argv {
  return ['attrd_updater', `--name=${name}`, '--private', `--update=${value}`];
}

/** Returns the values by node; none if Pacemaker does not answer. */
export async function readPrivateAttribute<T>(
  exec: Exec,
  { name, timeoutMs, parse }: Query<T>,
): Promise<Readonly<Record<string, T>>> {
  const { stdout } = await exec({ argv: ['attrd_updater', `--name=${name}`, '--query', '--all'], timeoutMs });
  return Object.fromEntries(
    [...stdout.matchAll(/ host="([^"]+)" value="([^"]*)"/g)].flatMap(([, node = '', text = '']) => {
      const value = parse(text);
      return value === undefined ? [] : [[node, value] as const];
    }),
  );
}
