// Parses and formats libpq's connection strings, and formats its service files.
// https://www.postgresql.org/docs/current/libpq-connect.html#LIBPQ-CONNSTRING
import { OperationalError } from '../../host/processes/exec.ts';

export type Conninfo = Readonly<Record<string, string>>;

/** Quotes a value for a connection string if necessary. */
export function quoteConninfoValue(value: string): string {
  return /^$|[\s'\\]/.test(value) ? `'${value.replaceAll('\\', '\\\\').replaceAll("'", "\\'")}'` : value;
}

const pairPattern = /\s*([A-Za-z_]\w*)\s*=\s*(?:'((?:\\[^]|[^'\\])*)'|((?:\\[^]|[^\s'\\])*))(?=\s|$)/y;

/**
 * Returns the keys and values of a connection string. If a key occurs twice, the last value counts, as in libpq. Throws `OperationalError`
 * for a syntax error. The message quotes no value, because a value may be a password.
 */
export function parseConninfo(text: string): Conninfo {
  const found: Record<string, string> = {};
  const rest = text.trimEnd();
  pairPattern.lastIndex = 0;
  while (pairPattern.lastIndex < rest.length) {
    const at = pairPattern.lastIndex;
    const [, key, quoted, plain] = pairPattern.exec(rest) ?? [];
    if (key === undefined)
      throw new OperationalError(`the connection string has a syntax error at character ${at + 1}`);
    found[key] = (quoted ?? plain ?? '').replaceAll(/\\([^])/g, '$1');
  }
  return found;
}

/**
 * Returns the text of a service file. Throws `OperationalError` for a value that would need quotes, which a service file does not permit.
 */
export function formatServiceFile(services: Readonly<Record<string, Conninfo>>): string {
  return Object.entries(services)
    .map(([name, pairs]) => `[${name}]\n${Object.entries(pairs).map(formatServiceLine).join('')}`)
    .join('');
}

function formatServiceLine([key, value]: readonly [string, string]): string {
  if (value !== value.trim() || /[\n\r\0]/.test(value))
    throw new OperationalError(
      `the value of ${key} in the connection string has a line break, a NUL or surrounding spaces, which a libpq service file does not permit`,
    );
  return `${key}=${value}\n`;
}

/** Returns a connection string with these keys and values. */
export function formatConninfo(pairs: Conninfo): string {
  return Object.entries(pairs)
    .map(([key, value]) => `${key}=${quoteConninfoValue(value)}`)
    .join(' ');
}
