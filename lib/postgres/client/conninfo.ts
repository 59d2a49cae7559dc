// Parses and formats libpq's connection strings.
// https://www.postgresql.org/docs/current/libpq-connect.html#LIBPQ-CONNSTRING
import { OperationalError } from '../../host/processes/exec.ts';
import { isConnectionUri, parseConnectionUri, type Parameter } from './libpq/connection-uri.ts';

export type Conninfo = Readonly<Record<string, string>>;

export function quoteConninfoValue(value: string): string {
  return /^$|[\s'\\]/.test(value) ? `'${value.replaceAll('\\', '\\\\').replaceAll("'", "\\'")}'` : value;
}

export function formatConninfo(pairs: Conninfo): string {
  return Object.entries(pairs)
    .map(([key, value]) => `${key}=${quoteConninfoValue(value)}`)
    .join(' ');
}

/**
 * Returns the keys and values of a connection string or URI. If a key occurs twice, the last value counts, as in libpq.
 * Throws `OperationalError` for a syntax error. The message quotes no value, because a value may be a password.
 */
export function parseConninfo(text: string): Conninfo {
  return Object.fromEntries(
    (isConnectionUri(text) ? parseConnectionUri(text) : parsePairs(text)).map(replaceFormerKey),
  );
}

/** Like `parseConninfo`, but returns no keys for a text with which libpq would not connect. */
export function parseConninfoOrEmpty(text = ''): Conninfo {
  try {
    return parseConninfo(text);
  } catch (error) {
    if (error instanceof OperationalError) return {};
    throw error;
  }
}

// For libpq, only the blanks of ASCII separate, and a quote is special only at the start of a value.
const blank = String.raw` \t-\r`;
const quotedValue = String.raw`'((?:\\[^]|[^'\\])*)'`;
const plainValue = String.raw`(?!['${blank}])((?:\\[^]?|[^\\${blank}])*)`;
const pairOrBlanks = new RegExp(`[${blank}]+|(\\w+)[${blank}]*=[${blank}]*(?:${quotedValue}|${plainValue})`, 'gy');

function parsePairs(text: string): readonly Parameter[] {
  const matches = [...text.matchAll(pairOrBlanks)];
  const end = matches.reduce((length, [whole]) => length + whole.length, 0);
  if (end < text.length) throw new OperationalError(`the connection string has a syntax error at character ${end + 1}`);
  return matches.flatMap(([, key, quoted, plain = '']): Parameter[] =>
    key === undefined ? [] : [[key, (quoted ?? plain).replaceAll(/\\([^]?)/g, '$1')]],
  );
}

function replaceFormerKey([key, value]: Parameter): Parameter {
  return key === 'requiressl' ? ['sslmode', value.startsWith('1') ? 'require' : 'prefer'] : [key, value];
}
