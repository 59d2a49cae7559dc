// The environment of the local ssh. Other programs inherit no variable from cfha, but ssh_config may need any: for an
// agent, or for a proxy.
import { programPath } from '../processes/exec.ts';

/** Returns the caller's variables. Those that a file names for its secrets are gone by then (secret-input.ts). */
export function readSshEnvironment(): Readonly<Record<string, string>> {
  const { PGPASSWORD: _, PATH: path = '', ...rest } = process.env;
  const folders = [...path.split(':').filter((one) => one.startsWith('/')), programPath];
  return { ...(rest as Record<string, string>), PATH: folders.join(':'), LC_ALL: 'C' };
}
