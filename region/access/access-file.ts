// Parses pg_hba.conf by PostgreSQL's rules. https://www.postgresql.org/docs/current/auth-pg-hba-conf.html
import { cleanLine } from '../../lib/host/foreign-text.ts';
import { findAddressFamily } from '../../lib/host/network/address.ts';
import { quoteToken, splitEntries, splitFields, type Token } from './access-tokens.ts';

/**
 * One rule of pg_hba.conf. A name has quotes only where they change its meaning: `"all"` is a role or a database, `all`
 * is a keyword.
 */
export type AccessRule = {
  readonly type: string;
  readonly databases: readonly string[];
  readonly roles: readonly string[];
  /** The client's address: a network such as `10.1.2.0/24`, a host name, `all` or `samenet`. Undefined for `local`. */
  readonly address?: string | undefined;
  readonly method: string;
  readonly options: readonly string[];
};

/** An entry of pg_hba.conf with its continuation lines: a rule, a comment or an empty line. */
export type AccessRecord = {
  /** The line number in pg_hba.conf, from 1. */
  readonly line: number;
  readonly text: string;
  /** `unreadable`: an include directive or an invalid line. Undefined for a comment or an empty line. */
  readonly rule: AccessRule | 'unreadable' | undefined;
  /** Whether the line ends with "# cfha", the mark of the lines that bootstrap writes. */
  readonly marked: boolean;
};

/** The comment at the end of each pg_hba.conf line that bootstrap writes. */
export const regionLineMarker = ' # cfha';

/** The comment at the end of each line that a move has carried over. No run of bootstrap removes such a line. */
export const carriedLineMarker = ' # from the old server';

export const isCarried = ({ text, rule }: AccessRecord): boolean =>
  typeof rule === 'object' && text.trimEnd().endsWith(carriedLineMarker);

/** Returns the text of an entry without the mark of bootstrap, and without the blanks around it. */
export function removeMarker(text: string): string {
  return text
    .trim()
    .replace(/[ \t]# cfha$/, '')
    .trimEnd();
}

/**
 * Returns the entries of pg_hba.conf, as this major version of PostgreSQL reads them. The default is the newest
 * version.
 */
export function parseAccessFile(content: string, version = Infinity): AccessRecord[] {
  return splitEntries(content, version).map(({ line, text, joined }) => ({
    line,
    text,
    rule: parseAccessRule(joined),
    marked: removeMarker(text) !== text.trim(),
  }));
}

type Fields = readonly (readonly Token[])[];

const typePattern = /^(local|host(ssl|nossl|gssenc|nogssenc)?)$/;
const databaseKeywordPattern = /^(all|sameuser|samerole|samegroup|replication|[+@].*)$/s;
const roleKeywordPattern = /^(all|[+@].*)$/s;
const addressKeywordPattern = /^(all|samehost|samenet)$/;

/** Returns the value of a field that permits no list; an empty text if the field is missing or a list. */
function readSingle([token, second]: readonly Token[] = []): string {
  return token === undefined || second !== undefined ? '' : token.value;
}

function readNames(tokens: readonly Token[], keywords: RegExp): string[] {
  return tokens.map(({ value, isQuoted }) => (isQuoted && keywords.test(value) ? quoteToken(value) : value));
}

/**
 * Parses one line of pg_hba.conf. Returns undefined for a comment or an empty line, and `unreadable` for any other line
 * that is not a rule.
 */
export function parseAccessRule(line: string): AccessRecord['rule'] {
  const [first, databases = [], roles = [], ...rest] = splitFields(line);
  if (first === undefined) return undefined;
  const type = readSingle(first);
  const { address, after } = type === 'local' ? { address: undefined, after: rest } : parseRuleAddress(rest);
  const method = readMethod(type, after[0]);
  if (!typePattern.test(type) || !/^[a-z][a-z0-9-]*$/.test(method)) return 'unreadable';
  return {
    type,
    databases: readNames(databases, databaseKeywordPattern),
    roles: readNames(roles, roleKeywordPattern),
    address,
    method,
    options: after.slice(1).flatMap((field) => field.map(({ value }) => value)),
  };
}

/** On the Unix socket, `ident` is an old name of `peer`. */
function readMethod(type: string, field: readonly Token[] | undefined): string {
  const method = readSingle(field);
  return type === 'local' && method === 'ident' ? 'peer' : method;
}

const ipv4Pattern = /^(0x[\da-f]+|\d+)(\.(0x[\da-f]+|\d+)){0,3}$/i;

/**
 * Returns an IP address in its usual form; undefined for any other text, such as a host name. PostgreSQL passes it to
 * the C library, which knows short, octal and hexadecimal forms of IPv4: 10.1 is 10.0.0.1, so 10.1/16 is the network
 * 10.0.0.0/16. inet_aton(3)
 */
function parseNumericAddress(text: string): string | undefined {
  // The host of a URL has the same forms.
  if (ipv4Pattern.test(text)) return URL.parse(`http://${text}`)?.hostname;
  const withoutZone = text.replace(/%.*/s, '');
  return findAddressFamily(withoutZone) === 'ipv6' ? withoutZone : undefined;
}

/**
 * Parses the address of a rule. An IP address without a prefix has its netmask in the next field; the result is then
 * ADDRESS/NETMASK.
 */
function parseRuleAddress([field = [], ...rest]: Fields): { address: string; after: Fields } {
  const [host = '', prefix] = readSingle(field).split('/');
  const address = parseNumericAddress(host);
  if (address === undefined) return { address: readNames(field, addressKeywordPattern).join(), after: rest };
  if (prefix !== undefined) return { address: `${address}/${String(Number(prefix))}`, after: rest };
  return { address: `${address}/${parseNumericAddress(readSingle(rest[0])) ?? ''}`, after: rest.slice(1) };
}

const formatNames = (names: readonly string[]): string =>
  names.map((name) => (/^[^"]*[\s,#]/.test(name) ? quoteToken(name) : name)).join(',');

/**
 * Returns a pg_hba.conf rule as it is printed in messages. The authentication options are left out, because they may
 * contain passwords.
 */
export function formatRule({ rule, text }: Pick<AccessRecord, 'rule' | 'text'>): string {
  if (typeof rule !== 'object')
    return cleanLine(text.replace(/=.*/s, '=…').trim().split(/\s+/).slice(0, 2).join(' '), 80);
  const { type, databases, roles, address, method, options } = rule;
  const fields = [
    type,
    formatNames(databases),
    formatNames(roles),
    address,
    method,
    options.length > 0 ? '…' : undefined,
  ];
  return cleanLine(fields.filter((one) => one !== undefined).join(' '), 200);
}
