// The content of a region file without the secrets that it may have in options, commands and URLs.
import { formatKeyPath, type Problem } from '../../lib/config-file/yaml-file.ts';
import { cleanLine } from '../../lib/host/foreign-text.ts';
import { hideSecretsInSetting, maskSecrets } from '../../lib/host/log.ts';
import type { KeyPath } from './secret-paths.ts';

const placeholder = '(not shown)';

/** Returns a copy in which `change` has replaced each scalar. */
function mapScalars(value: unknown, change: (scalar: unknown, path: KeyPath) => unknown, path: KeyPath = []): unknown {
  if (Array.isArray(value)) return value.map((one, index) => mapScalars(one, change, [...path, index]));
  if (typeof value !== 'object' || value === null) return change(value, path);
  return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, mapScalars(one, change, [...path, key])]));
}

/**
 * Only free text is searched for the `known` passwords. A hidden name of a role or a database would tell that this name
 * is a password.
 */
function isSecretValue(path: KeyPath, value: string, known: readonly string[]): boolean {
  const [parent = '', name = ''] = path.slice(-2).map(String);
  if (name === 'url') return !/^https?:\/\/[^/@?#]+\/?$/.test(value);
  if (!['options', 'settings', 'parameters'].includes(parent) && !name.endsWith('command')) return false;
  if (parent === 'settings' && maybeSecret(name, value)) return true;
  return maskSecrets(hideSecretsInSetting(name, value), known) !== value;
}

export type HiddenValue = Readonly<{ path: KeyPath; value: string }>;

export function hideSecretValues(
  file: unknown,
  known: readonly string[],
): Readonly<{ content: unknown; hidden: readonly HiddenValue[] }> {
  const hidden: HiddenValue[] = [];
  const content = mapScalars(file, (scalar, path) => {
    if (!isSecretValue(path, String(scalar), known)) return scalar;
    hidden.push({ path, value: String(scalar) });
    // Commands that need no secret must still accept the file.
    return buildPlaceholder(path);
  });
  return { content, hidden };
}

function buildPlaceholder(path: KeyPath): string {
  if (path.at(-1) === 'url') return 'https://(not-shown)';
  return /^(archive|restore)_command$/.test(String(path.at(-1))) ? '/not-shown %f %p' : placeholder;
}

/** Returns a problem for each value that `cfha applied` has left out, so that no placeholder replaces a secret. */
export function findPlaceholders(file: unknown): readonly Problem[] {
  const problems: Problem[] = [];
  mapScalars(file, (scalar, path) => {
    if (scalar !== buildPlaceholder(path)) return;
    problems.push({
      path: formatKeyPath(path),
      given: placeholder,
      expected: 'the value that cfha applied has left out',
    });
  });
  return problems;
}

export function hideSetting(name: string, value: string, known: readonly string[]): string {
  return isSecretValue(['settings', name], value, known) ? placeholder : cleanLine(value, 1000);
}

/**
 * Whether the name or the value of a setting suggests a secret: settings of extensions and commands often hold
 * passwords.
 */
export const maybeSecret = (name: string, value: string): boolean =>
  /passphrase_command$|conninfo|\..*(pass|secret|token|key|dsn|ur[il])/.test(name) ||
  /password\s*=|:\/\/[^/]*:[^/]*@/i.test(value) ||
  (name.endsWith('_command') && /pass|secret|token|key|auth|sig=| (-u|--user)/i.test(value));
