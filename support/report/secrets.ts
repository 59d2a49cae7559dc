// Finds the secrets of a region, so that a report can mask them wherever they occur. No function here does I/O.
import { isSecretName } from '../../lib/host/secrets/names.ts';
import { decodeEntities } from '../../lib/pacemaker/cib/xml-parser.ts';
import { listPossiblePasswords } from '../../lib/postgres/client/passfile.ts';

/** Returns the secrets in a password file: the password field of each line in .pgpass format, and every other line as a whole. */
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

/** Returns the passwords and other secrets in the XML of a CIB. */
export function listConfiguredSecrets(cib: string): readonly string[] {
  return [...cib.matchAll(/\bname="([^"]+)"\s+value="([^"]+)"/g)].flatMap(([, name = '', value = '']) =>
    isSecretName(name) ? [decodeEntities(value)] : [],
  );
}
