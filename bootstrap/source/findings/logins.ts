// Finds the applications of a running source that the region's pg_hba.conf will refuse. A move brings their data and
// roles, but no rule.
import { isDeepStrictEqual } from 'node:util';
import { findEnclosingNetwork } from '../../../lib/host/network/address.ts';
import type { AccessRule } from '../../../region/access/access-file.ts';
import { listRegionRules } from '../../../region/access/region-rules.ts';
import { findAddressOverlap, findNameListOverlap, type Overlap } from '../../../region/access/rule-overlap.ts';
import type { SourceLogin } from '../look/placement-facts.ts';
import type { Message } from '../../../region/messages.ts';
import type { RegionSpec } from '../../../region/file/schema.ts';
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import { databaseName, roleName } from '../../../region/file/schema/names.ts';

const mostLogins = 20;

export function findRefusedLogins<Login extends SourceLogin>(
  spec: RegionSpec,
  logins: readonly Login[],
): readonly Login[] {
  const rules = listRegionRules(spec).flatMap(({ rule, isForCluster }) => (isForCluster ? [] : [rule]));
  return logins.filter((login) => !mayBeAdmitted(login, rules));
}

export function listRefusedLoginNotes(spec: RegionSpec, logins: readonly SourceLogin[]): Message[] {
  const refused = findRefusedLogins(spec, selectDistinct(logins));
  if (refused.length === 0) return [];
  const shown = refused.slice(0, mostLogins);
  const more = refused.length > mostLogins ? ` and ${refused.length - mostLogins} more` : '';
  return [
    {
      code: 'SOURCE_LEFT_BEHIND',
      what: 'an access rule for these logins of the source, and will refuse them',
      names: shown.map(describeLogin).join(', ') + more,
      remedy: formatRemedy(spec, shown),
    },
  ];
}

/** A login with an address says more than the same one without. */
export function selectDistinct<Login extends SourceLogin>(logins: readonly Login[]): readonly Login[] {
  const covers = (one: SourceLogin, { role, database, address = one.address }: SourceLogin): boolean =>
    isDeepStrictEqual([one.role, one.database, one.address], [role, database, address]);
  const sorted = logins.toSorted((a, b) => Number(a.address === undefined) - Number(b.address === undefined));
  return sorted.filter((login, n) => sorted.findIndex((one) => covers(one, login)) === n);
}

/**
 * The first rule that matches decides. Only PostgreSQL can resolve a group or a host name, so such a rule may admit.
 */
function mayBeAdmitted(login: SourceLogin, rules: readonly AccessRule[]): boolean {
  const deciding = rules.find((rule) => {
    const parts = listOverlaps(rule, login);
    return rule.method === 'reject' ? parts.every((part) => part === 'all') : !parts.includes('none');
  });
  return deciding !== undefined && deciding.method !== 'reject';
}

function listOverlaps(rule: AccessRule, { role, database, address }: SourceLogin): readonly Overlap[] {
  if (rule.address === undefined) return ['none'];
  const isHostName = rule.address !== 'all' && !rule.address.includes('/');
  return [
    findNameListOverlap(rule.databases, [database]),
    findNameListOverlap(rule.roles, [role]),
    isHostName
      ? 'some'
      : findAddressOverlap(rule.address, address === undefined ? 'all' : findEnclosingNetwork(address)),
  ];
}

function describeLogin({ role, database, address }: SourceLogin): string {
  return `${role} to ${database}${address === undefined ? '' : ` from ${address}`}`;
}

function formatRemedy({ postgres }: RegionSpec, logins: readonly SourceLogin[]): string {
  const others = logins.filter(({ role }) => role !== 'postgres');
  if (others.length === 0)
    return 'The role postgres logs in only on the nodes, so give these clients a role of their own';
  const allowed = others.filter(canAdmitLogin);
  const renaming = describeInadmissibleLogins(others);
  return [...(allowed.length === 0 ? [] : [formatKeysToAdd(postgres, allowed)]), ...renaming].join('. ');
}

export const canAdmitLogin = ({ role, database }: SourceLogin): boolean =>
  roleName.safeParse(role).success && (databaseName.safeParse(database).success || database === 'postgres');

export function describeInadmissibleLogins(logins: readonly SourceLogin[]): readonly string[] {
  const left = logins.filter((login) => !canAdmitLogin(login)).map(({ role, database }) => `${role} to ${database}`);
  const says = `Give these logins other names, as a region file cannot admit them: ${[...new Set(left)].join(', ')}`;
  return left.length === 0 ? [] : [cleanLine(says, 1000)];
}

function formatKeysToAdd(postgres: RegionSpec['postgres'], allowed: readonly SourceLogin[]): string {
  const known = [postgres.database.owner, ...postgres.roles.map(({ name }) => name)];
  const roles = [...new Set(allowed.map(({ role }) => role))].filter((role) => !known.includes(role));
  const rules = allowed.flatMap(({ role, database, address }) =>
    (address === undefined ? postgres.clients : [address]).map(
      (from) => `{ database: ${formatValue(database)}, role: ${formatValue(role)}, address: ${formatValue(from)} }`,
    ),
  );
  const keys = [
    ...(roles.length === 0 ? [] : [`\`roles: [${roles.map((role) => `{ name: ${formatValue(role)} }`).join(', ')}]\``]),
    `\`access: [${rules.join(', ')}]\``,
  ];
  return `If you still need them, add ${keys.join(' and ')} to the key postgres. The roles keep their passwords`;
}

const formatValue = (text: string): string => (/^[\w./-]+$/.test(text) ? text : JSON.stringify(text));
