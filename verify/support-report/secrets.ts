// Finds the secrets of a region, so that a report can mask them wherever they occur. No function here does I/O.
import { isSecretName } from '../../lib/host/secrets/names.ts';
import { listPossiblePasswords } from '../../lib/postgres/client/passfile.ts';

/**
 * Returns the secrets in a password file: the password field of each line in .pgpass format, and every other line as a
 * whole.
 */
export function parseSecretFile(text: string): readonly string[] {
  return text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '' && !line.startsWith('#'))
    .flatMap((line) => {
      const passwords = listPossiblePasswords(line);
      return passwords.length === 0 ? [line] : passwords;
    });
}

const namedEntities = new Map(Object.entries({ lt: '<', gt: '>', amp: '&', quot: '"', apos: "'" }));

function decodeEntity(entity: string, name: string): string {
  const code = /^#(\d+|x[\da-f]+)$/i.test(name) ? Number(`0${name.slice(1)}`) : Infinity;
  return code <= 0x10ffff ? String.fromCodePoint(code) : (namedEntities.get(name) ?? entity);
}

/**
 * Returns the passwords and other secrets in the XML of a CIB. The text is not parsed, because a damaged CIB has
 * secrets too.
 */
export function listConfiguredSecrets(cib: string): readonly string[] {
  return [...cib.matchAll(/\bname="([^"]+)"\s+value="([^"]+)"/g)].flatMap(([, name = '', value = '']) =>
    isSecretName(name) ? [value.replace(/&(#?\w+);/g, decodeEntity)] : [],
  );
}
