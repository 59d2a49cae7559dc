// Describes a wrong value of a configuration file for a message, without any password in it.
import { findClosestWord } from '../host/did-you-mean.ts';
import { hideSecretsInSetting } from '../host/log.ts';

const maxShownLength = 60;

export function describeGivenValue(value: unknown, path: readonly PropertyKey[]): string {
  if (value === undefined) return 'nothing';
  if (value === null) return 'no value';
  if (Array.isArray(value)) return `a list of ${value.length}`;
  if (typeof value === 'object') return 'a mapping';
  // A file that is a single value may be a password file, named by mistake.
  if (path.length === 0) return 'a single value';
  return path.map(String).some(mayHoldSecret) ? '(not shown)' : formatScalar(value, String(path.at(-1)));
}

/** An administrator may have written the password itself where its source belongs, and may have misspelt the key. */
function mayHoldSecret(key: string): boolean {
  return /pass(word|wd|phrase)?$|^pwd?$|secret|token/i.test(key) || findClosestWord(key, ['password']) !== undefined;
}

function formatScalar(value: unknown, key: string): string {
  if (typeof value !== 'string') return hideSecretsInSetting(key, String(value));
  const json = JSON.stringify(hideSecretsInSetting(key, value));
  const shown = json.length > maxShownLength ? `${json.slice(0, maxShownLength - 3)}...` : json;
  return value.includes('\n') ? `${shown}, which has a line break` : shown;
}
