// Writes a path as the value of an ssh option. ssh splits such a value at blanks, and expands `%h` and `${NAME}` in it.
// ssh_config(5)
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { readSshEnvironment } from './environment.ts';
import { OperationalError } from '../processes/exec.ts';

type PathOption = 'IdentityFile' | 'UserKnownHostsFile';

/** The version of OpenSSH, times ten, from which on it expands variables, and tokens in UserKnownHostsFile. */
const firstVersionWithVariables = 84;
/** The version from which on a backslash escapes a quote. */
const firstVersionWithEscapes = 87;

/** ssh has no escape for `${`, but it does not expand the value of a variable again. So a variable supplies the `$`. */
const dollarVariable = 'CFHA_DOLLAR';

/** A path such as `/root/.ssh/%h.key`, in which every % begins one of ssh's tokens. */
const tokenPathPattern = /^([\w/.+@-]|%[%CdhikLlnpru])+$/;

/** Returns the version of this host's ssh, times ten. A program that is not OpenSSH counts as the newest. */
function readSshVersion(): number {
  const { stderr } = spawnSync('ssh', ['-V'], { encoding: 'utf8', env: readSshEnvironment(), timeout: 10_000 });
  const [, version] = /OpenSSH_(\d+\.\d)/.exec(stderr) ?? [];
  return version === undefined ? Infinity : Math.round(Number(version) * 10);
}

function preventExpansion(option: PathOption, path: string, version: number): string {
  if (version >= firstVersionWithVariables)
    return path.replaceAll('%', '%%').replaceAll('${', `\${${dollarVariable}}{`);
  return option === 'IdentityFile' ? path.replaceAll('%', '%%') : path;
}

/**
 * Returns the value with which ssh opens the file at an absolute path. ssh's tokens keep their meaning only if no file
 * has that very name. Throws `OperationalError` if this version of ssh cannot be given the path.
 */
export function formatSshPath(option: PathOption, path: string, readVersion: () => number = readSshVersion): string {
  if (tokenPathPattern.test(path) && !(path.includes('%') && existsSync(path))) return path;
  if (!/["\\%$]/.test(path)) return `"${path}"`;
  const version = readVersion();
  const literal = preventExpansion(option, path, version);
  if (version >= firstVersionWithEscapes) return `"${literal.replaceAll(/["\\]/g, '\\$&')}"`;
  if (path.includes('"'))
    throw new OperationalError(`OpenSSH before 8.7 cannot use ${path}, because the path has a ". Move the file`);
  return `"${literal}"`;
}

/** Returns the variable that these option values need, as a word for `env`; none if they need none. */
export function listPathVariables(values: readonly string[]): readonly string[] {
  return values.some((value) => value.includes(dollarVariable)) ? [`${dollarVariable}=$`] : [];
}
