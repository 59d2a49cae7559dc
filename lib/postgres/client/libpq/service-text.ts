// Formats a service file of libpq. https://www.postgresql.org/docs/current/libpq-pgservice.html
import { OperationalError } from '../../../host/processes/exec.ts';
import type { Conninfo } from '../conninfo.ts';
import { formatPassfileLine } from '../passfile.ts';

/** libpq 13 refuses a longer line (fe-connect.c, parseServiceFile). */
const maxLineBytes = 253;

/** A service file has no quotes, and libpq drops the blanks at the end of a line. */
const needsQuotes = (value: string): boolean => /[\n\r\0]|[ \t-\r]$/.test(value);

/**
 * Returns the text of each file by its path. Beside the service file at `path` is a password file for each password
 * that a service file cannot hold. Throws `OperationalError` for any other such value.
 */
export function formatServiceFiles(
  path: string,
  services: Readonly<Record<string, Conninfo>>,
): ReadonlyMap<string, string> {
  const files = new Map<string, string>();
  const sections = Object.entries(services).map(([name, pairs]) => {
    const { password = '', ...others } = pairs;
    if (!needsQuotes(password) && Buffer.byteLength(`password=${password}`) <= maxLineBytes)
      return formatSection(name, pairs);
    const passfile = `${path}.${name}.pgpass`;
    files.set(passfile, formatPassfileLine({ password }));
    return formatSection(name, { ...others, passfile });
  });
  return files.set(path, sections.join(''));
}

function formatSection(name: string, pairs: Conninfo): string {
  return `[${name}]\n${Object.entries(pairs).map(formatLine).join('')}`;
}

function formatLine([key, value]: readonly [string, string]): string {
  if (needsQuotes(value))
    throw new OperationalError(
      `the value of ${key} in the connection string has a line break, a NUL or a final blank, which a libpq service file does not permit`,
    );
  return `${key}=${value}\n`;
}
