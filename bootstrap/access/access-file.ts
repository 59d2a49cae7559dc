// Parses pg_hba.conf by PostgreSQL's rules. https://www.postgresql.org/docs/current/auth-pg-hba-conf.html
import { cleanLine } from '../../lib/host/foreign-text.ts';

/** One rule of pg_hba.conf. Names keep their quotes: `"all"` is a role or a database, `all` is a keyword. */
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

export function parseAccessFile(text: string): AccessRecord[] {
  const records: AccessRecord[] = [];
  const lines = text.replace(/\n$/, '').split('\n');
  let first = 0;
  for (const [index, line] of lines.entries()) {
    if (line.endsWith('\\') && index < lines.length - 1) continue;
    records.push(parseAccessRecord(lines.slice(first, index + 1), first + 1));
    first = index + 1;
  }
  return text === '' ? [] : records;
}

function parseAccessRecord(lines: readonly string[], line: number): AccessRecord {
  const text = lines.join('\n');
  return {
    line,
    text,
    rule: parseAccessRule(lines.join('\n').replaceAll('\\\n', '')),
    marked: text.endsWith(regionLineMarker),
  };
}

const itemPattern = String.raw`(?:"[^"]*"|[^\s,"#])+`;
const fieldPattern = new RegExp(`${itemPattern}(?:,\\s*${itemPattern})*`, 'g');
const commentPattern = /^((?:"[^"]*"|[^"#])*)#.*$/s;

function splitFields(text: string): [string, string, string, ...string[]] {
  const [type = '', databases = '', roles = '', ...rest] = text.match(fieldPattern) ?? [];
  return [type, databases, roles, ...rest];
}

const typePattern = /^(local|host(ssl|nossl|gssenc|nogssenc)?)$/;

/**
 * Parses one line of pg_hba.conf. Returns undefined for a comment or an empty line, and `unreadable` for any other line that is not a rule.
 */
export function parseAccessRule(line: string): AccessRecord['rule'] {
  const text = line.replace(commentPattern, '$1').trim();
  if (text === '') return undefined;
  const [type, databases, roles, ...rest] = splitFields(text);
  if (!typePattern.test(type)) return 'unreadable';
  const { address, after } = type === 'local' ? { address: undefined, after: rest } : parseRuleAddress(rest);
  const [method, ...options] = after;
  const matches = { type, databases: splitList(databases), roles: splitList(roles), address };
  return method === undefined ? 'unreadable' : { ...matches, method, options };
}

const splitList = (list: string): string[] => list.match(new RegExp(itemPattern, 'g')) ?? [];

/** Parses the address of a rule. If the next field is a netmask, the result is ADDRESS/NETMASK. */
function parseRuleAddress([address = '', ...rest]: readonly string[]): { address: string; after: readonly string[] } {
  const [mask = '', ...after] = rest;
  return /^[0-9.]+$/.test(mask) || mask.includes(':')
    ? { address: `${address}/${mask}`, after }
    : { address, after: rest };
}

/** Returns a pg_hba.conf rule as it is printed in messages. The authentication options are left out, because they may contain passwords. */
export function formatRule({ rule, text }: Pick<AccessRecord, 'rule' | 'text'>): string {
  if (typeof rule !== 'object') return cleanLine(text.trim().split(/\s+/).slice(0, 2).join(' '), 80);
  const { type, databases, roles, address, method, options } = rule;
  const fields = [type, databases.join(','), roles.join(','), address, method, options.length > 0 ? '…' : undefined];
  return cleanLine(fields.filter((one) => one !== undefined).join(' '), 200);
}
