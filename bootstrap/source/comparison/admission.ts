// Decides how a server treats a login, as check_hba() in src/backend/libpq/hba.c does. Pure.
import {
  allAddresses,
  formatAddressNumber,
  isAddress,
  isInNetwork,
  parseAddressRange,
} from '../../../lib/host/network/address.ts';
import type { AccessRule } from '../../../region/access/access-file.ts';
import { quoteToken } from '../../../region/access/access-tokens.ts';
import type { Catalog, Role } from './picture.ts';

/** `address`: undefined for the Unix socket. A host name or a keyword stands for a client that only it matches. */
export type Origin = Readonly<{ address: string | undefined; isEncrypted: boolean }>;

/** `undefined`: physical replication. */
export type Database = string | undefined;

/** Returns the role's name and those of all its groups. For pg_hba.conf, a superuser is not a member of every role. */
export function listMemberships({ roles }: Catalog, role: Role): ReadonlySet<string> {
  const found = new Set([role.name, ...role.groups]);
  // A set's iterator also visits what is added meanwhile.
  for (const group of found) for (const more of roles.find(({ name }) => name === group)?.groups ?? []) found.add(more);
  return found;
}

/** Both servers get the same answer for a pattern that only PostgreSQL understands, so no difference is made up. */
function matchesPattern(pattern: string, name: string): boolean {
  try {
    return new RegExp(pattern).test(name);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return true;
  }
}

function matchesName(item: string, name: string): boolean {
  if (item.startsWith('/')) return matchesPattern(item.slice(1), name);
  return item === name || item === quoteToken(name);
}

export function matchesRole({ roles }: AccessRule, role: Role, groups: ReadonlySet<string>): boolean {
  return roles.some(
    (item) => item === 'all' || (item.startsWith('+') ? groups.has(item.slice(1)) : matchesName(item, role.name)),
  );
}

export function matchesDatabase(
  rule: AccessRule,
  database: Database,
  role: Role,
  groups: ReadonlySet<string>,
): boolean {
  if (database === undefined) return rule.databases.includes('replication');
  return rule.databases.some((item) => {
    if (item === 'sameuser') return database === role.name;
    if (item === 'samerole' || item === 'samegroup') return groups.has(database);
    return item === 'all' || (item !== 'replication' && matchesName(item, database));
  });
}

function matchesAddress(network: string, address: string): boolean {
  return network === 'all' || network === address || (isAddress(address) && isInNetwork(address, network));
}

export function matchesOrigin({ type, address: network = '' }: AccessRule, { address, isEncrypted }: Origin): boolean {
  if (address === undefined || type === 'local') return address === undefined && type === 'local';
  if (type === 'hostgssenc' || type === (isEncrypted ? 'hostnossl' : 'hostssl')) return false;
  return matchesAddress(network, address);
}

const passwordMethods = ['scram-sha-256', 'md5', 'password'];

export type PasswordForm = 'none' | 'md5' | 'SCRAM';

export function findPasswordForm({ password }: Role): PasswordForm {
  if (password === null) return 'none';
  return password.startsWith('SCRAM-SHA-256$') ? 'SCRAM' : 'md5';
}

/**
 * `proof`: what an admitted client must show, such as `password` or `cert map=people`. `isHashRefused`: the rule would
 * admit the role, but not with an md5 hash.
 */
export type Verdict = Readonly<{ proof: string | undefined; isHashRefused: boolean }>;

/** `rule`: the first one that matches. */
export function judge(rule: AccessRule | undefined, form: PasswordForm): Verdict {
  if (rule === undefined || rule.method === 'reject') return { proof: undefined, isHashRefused: false };
  const { method, options } = rule;
  if (!passwordMethods.includes(method)) return { proof: [method, ...options].join(' '), isHashRefused: false };
  const isHashRefused = form === 'md5' && method === 'scram-sha-256';
  return { proof: isHashRefused || form === 'none' ? undefined : ['password', ...options].join(' '), isHashRefused };
}

/** Returns an address of each range in which the rules decide alike, and each host name. */
export function listTellingAddresses(rules: readonly AccessRule[]): readonly string[] {
  const networks = rules.flatMap(({ address }) => (address === 'all' ? allAddresses : (address ?? [])));
  const addresses = networks.flatMap((network) => {
    const range = parseAddressRange(network);
    if (range === undefined) return [network];
    return [range.first, range.last + 1n].map((value) => formatAddressNumber(value, range.family));
  });
  return [...new Set(addresses)];
}
