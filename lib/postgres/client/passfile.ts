// Reads and writes the password files of libpq. https://www.postgresql.org/docs/current/libpq-pgpass.html The package
// pg has its own reader, but takes the file's path only from an environment variable, which child processes would
// inherit.
import { OperationalError } from '../../host/processes/exec.ts';

type PasswordQuery = { readonly host: string; readonly port: string; readonly database: string; readonly user: string };

/** Returns the password in the first matching line; undefined if none matches. */
export function findPassword(text: string, { host, port, database, user }: PasswordQuery): string | undefined {
  const [password] = splitEntries(text).flatMap((fields) =>
    [host, port, database, user].reduce(skipMatch, fields).slice(0, 1),
  );
  return password && removeEscapes(password);
}

/**
 * Returns each field that may be a password: the fifth of a line, and the last, which it is after an IPv6 address
 * without escapes.
 */
export function listPossiblePasswords(text: string): readonly string[] {
  return splitEntries(text)
    .flatMap((fields) => [...fields.slice(4, 5), ...fields.slice(5).slice(-1)])
    .map(removeEscapes);
}

/**
 * Returns the fields of each line, with their escapes. Blanks belong to the fields; a CR at the end of a line does not.
 */
function splitEntries(text: string): readonly (readonly string[])[] {
  return text
    .split('\n')
    .filter((line) => !line.startsWith('#'))
    .map((line) => `:${line.replace(/(?<!\r)\r+$/, '')}`.matchAll(/:((?:\\[^]?|[^:\\])*)/g))
    .map((matches) => Array.from(matches, ([, field = '']) => field));
}

/**
 * Returns the fields after those that match `value`; none if they do not match. A value can span several fields,
 * because libpq also finds an IPv6 address whose colons are not escaped.
 */
function skipMatch(fields: readonly string[], value: string): readonly string[] {
  if (fields[0] === '*') return fields.slice(1);
  const last = value.split(':').findIndex((_, index) => removeEscapes(fields.slice(0, index + 1).join(':')) === value);
  return last < 0 ? [] : fields.slice(last + 1);
}

const removeEscapes = (field: string): string => field.replaceAll(/\\([^])/g, '$1');

type PassfileEntry = Partial<Pick<PasswordQuery, 'port' | 'user'>> & {
  readonly host?: string;
  readonly password: string;
};

/**
 * Returns a line for all databases. A missing host, port or user matches all too. Throws `OperationalError` for a line
 * break.
 */
export function formatPassfileLine({ host = '*', port = '*', user = '*', password }: PassfileEntry): string {
  const line = [host, port, '*', user, password].map((field) => field.replaceAll(/[\\:]/g, '\\$&')).join(':');
  if (/[\n\r\0]/.test(line)) throw new OperationalError('a password file cannot hold a line break or a NUL');
  return `${line}\n`;
}
