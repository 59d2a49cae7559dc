// Builds the commands that write node attributes. Each write starts a process, so callers write only changed values.
// crm_attribute(8). Each option is joined to its value with `=`, because Pacemaker 2.1 would read the `-INFINITY` in
// `--update -INFINITY` as options.
import type { AttributeLifetime } from '../../meta/attributes.ts';
import { cleanLine } from '../host/foreign-text.ts';
import type { Argv, Exec } from '../host/processes/exec.ts';

export type AttributeWrite = {
  readonly node: string;
  readonly name: string;
  readonly lifetime: AttributeLifetime;
  /** The new value; undefined deletes the attribute. */
  readonly value: string | undefined;
};

const maxValueLength = 4000;

export function writeAttributeArgv({ node, name, lifetime, value }: AttributeWrite): Argv {
  const what = value === undefined ? '--delete' : `--update=${cleanLine(value, maxValueLength)}`;
  return ['crm_attribute', `--node=${node}`, `--name=${name}`, `--lifetime=${lifetime}`, what];
}

/** The command that prints the name of this node, for callers that Pacemaker has not started. */
export const localNameArgv: Argv = ['crm_node', '--name'];

/**
 * Returns the name of this node in Pacemaker, which may differ from the host name (`uname -n`); empty if Pacemaker does
 * not answer.
 */
export async function readLocalName(exec: Exec): Promise<string> {
  const { code, stdout } = await exec({ argv: localNameArgv, timeoutMs: 10_000 });
  return code === 0 ? stdout.trim() : '';
}
