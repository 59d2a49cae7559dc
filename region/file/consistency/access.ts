// Checks the rules of `postgres.access` in the region file. Address and method must suit the connection type, and the
// roles must be defined in the file. No rule may be hidden by an earlier rule.
import { formatAccessLine, selectConnectionType } from '../../access/access-line.ts';
import { findRuleOverlap } from '../../access/rule-overlap.ts';
import { parseAccessRule, type AccessRecord } from '../../access/access-file.ts';
import type { Problem } from '../../../lib/config-file/yaml-file.ts';
import { findClosestWord } from '../../../lib/host/did-you-mean.ts';
import { formatSuggestion } from '../../../lib/config-file/values.ts';
import { accessRuleSchema, isHostNameOrDomain, type AccessKeys } from '../schema/access.ts';
import { toList, toMapping, toText, type UntypedMapping } from './untyped-values.ts';
import { findOptionProblems } from './access-options.ts';

type AccessEntry = {
  readonly path: string;
  readonly keys: AccessKeys;
  readonly type: string;
  readonly rule: AccessRecord['rule'];
};

type AccessCheckOptions = { readonly hasFirewall: boolean; readonly isEncrypted: boolean };

export function findAccessProblems(
  postgres: UntypedMapping,
  { hasFirewall, isEncrypted }: AccessCheckOptions,
): Problem[] {
  // Invalid rules are skipped here, because the validation against `regionFileSchema` reports them.
  const entries = toList(postgres['access']).flatMap((one, i): AccessEntry[] => {
    const keys = accessRuleSchema.safeParse(one).data;
    if (keys === undefined) return [];
    const rule = parseAccessRule(formatAccessLine(keys, isEncrypted));
    return [{ path: `postgres.access[${String(i)}]`, keys, type: selectConnectionType(keys, isEncrypted), rule }];
  });
  const roles = listKnownRoles(postgres);
  return entries.flatMap((entry, i) => [
    ...findRuleAddressProblems(entry, hasFirewall),
    ...findMethodProblems(entry),
    ...findRemovedMethodProblems(entry, postgres),
    ...findOptionProblems(entry),
    ...findUnknownRoleProblems(entry, roles),
    ...findHiddenRuleProblems(entry, entries.slice(0, i)),
    ...findRejectedClientProblems(entry, postgres, isEncrypted),
  ]);
}

function listKnownRoles(postgres: UntypedMapping): string[] {
  const owner = toMapping(postgres['database'])['owner'];
  const user = toMapping(postgres['replication'])['user'];
  const more = toList(postgres['roles']).map((one) => toMapping(one)['name']);
  return [owner, user, ...more].flatMap((one) => toText(one) ?? []);
}

function findRuleAddressProblems({ path, type, keys: { address } }: AccessEntry, hasFirewall: boolean): Problem[] {
  const given = address === undefined ? 'nothing' : `"${address}"`;
  const problem = (expected: string): Problem[] => [{ path: `${path}.address`, given, expected }];
  if (type === 'local') return address === undefined ? [] : problem('nothing with type: local');
  if (address === undefined) return problem('a network, an address, a host name, or all');
  return hasFirewall && isHostNameOrDomain(address)
    ? problem('a network or an address, because the key firewall cannot open the port for a host name')
    : [];
}

const connectionTypesByAuthMethod: Readonly<Record<string, readonly string[] | undefined>> = {
  peer: ['local'],
  cert: ['hostssl'],
};

function findMethodProblems({ path, type, keys: { method } }: AccessEntry): Problem[] {
  const types = method === undefined ? undefined : connectionTypesByAuthMethod[method];
  if (method === undefined || types === undefined || types.includes(type)) return [];
  return [{ path: `${path}.method`, given: method, expected: `another method, or type: ${types.join()}` }];
}

function findUnknownRoleProblems({ path, keys }: AccessEntry, known: readonly string[]): Problem[] {
  return keys.role.flatMap((role) => {
    const name = role.replace('+', '');
    if (role === 'all' || name.startsWith('pg_') || known.includes(name)) return [];
    const expected = `a role defined in this file${formatSuggestion(findClosestWord(name, known))}; add it to postgres.roles`;
    return [{ path: `${path}.role`, given: `"${role}"`, expected }];
  });
}

/**
 * Returns a problem if an earlier access rule matches all connections that this rule matches. PostgreSQL uses the first
 * rule that matches.
 */
function findHiddenRuleProblems({ path, rule }: AccessEntry, before: readonly AccessEntry[]): Problem[] {
  if (typeof rule !== 'object') return [];
  const first = before.find((one) => typeof one.rule === 'object' && findRuleOverlap(one.rule, rule) === 'all');
  if (first === undefined) return [];
  const expected = 'this rule first, because the earlier rule matches all its connections';
  return [{ path, given: `a rule that ${first.path} hides`, expected }];
}

/**
 * Returns a problem if a rule rejects a whole network of `postgres.clients`. Such a rule wins, because pg_hba.conf has
 * the lines for `postgres.clients` after all rules of `postgres.access`.
 */
function findRejectedClientProblems(
  { path, rule }: AccessEntry,
  postgres: UntypedMapping,
  isEncrypted: boolean,
): Problem[] {
  if (typeof rule !== 'object' || rule.method !== 'reject') return [];
  const { name, owner } = toMapping(postgres['database']);
  const client = { ...rule, type: isEncrypted ? 'hostssl' : 'host', databases: [String(name)], roles: [String(owner)] };
  const expected = 'a rule for fewer clients, or none: PostgreSQL rejects all connections that no rule admits';
  return toList(postgres['clients'])
    .map(String)
    .filter((address) => findRuleOverlap(rule, { ...client, address }) === 'all')
    .map((address) => ({ path, given: `a rule that rejects all postgres.clients in ${address}`, expected }));
}

/** Without `postgres.version`, the installed PostgreSQL refuses the rule in the preflight. */
function findRemovedMethodProblems({ path, keys }: AccessEntry, { version }: UntypedMapping): Problem[] {
  return keys.method === 'radius' && typeof version === 'number' && version >= 19
    ? [
        {
          path: `${path}.method`,
          given: 'radius',
          expected: 'another method, because PostgreSQL 19 has removed RADIUS',
        },
      ]
    : [];
}
