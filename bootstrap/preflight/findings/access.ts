// Findings about access: weak authentication methods in the region file, and lines in pg_hba.conf that an administrator
// has added.
import { describeCharacter, hiddenCharacter } from '../../../lib/host/files/saved-text.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { formatRule, isCarried } from '../../../region/access/access-file.ts';
import type { RegionContext } from '../../context.ts';
import type { Facts } from '../../look/facts.ts';
import { listClientHostNames, type RegionSpec } from '../../../region/file/schema.ts';
import type { Message } from '../../../region/messages.ts';
import type { LocateKey } from './settings/settings.ts';
import { hasRegionData, mergeHostAccess } from '../../server/host-access.ts';
import { listRolesAdmittedWithoutTls } from '../../../region/access/conflicts.ts';
import { listRegionRules } from '../../../region/access/region-rules.ts';

const weakMethodConsequences: Readonly<Record<string, string | undefined>> = {
  trust: 'admits clients without a password',
  password: 'lets clients send the password in clear text',
  md5: 'accepts md5 hashes, which can be cracked',
};

/** Returns a warning for each access rule of the region file whose authentication method is weaker than SCRAM. */
export function listWeakAccessFindings({ postgres }: RegionSpec, locateKey: LocateKey): Message[] {
  return postgres.access.flatMap(({ type, method = '' }, i) => {
    const consequence = getOwn(weakMethodConsequences, method);
    if (type === 'local' || consequence === undefined) return [];
    const rule = `postgres.access[${String(i)}]`;
    return [{ code: 'ACCESS_WEAK', at: locateKey(`${rule}.method`), rule, method, consequence }];
  });
}

/**
 * Returns a warning for each host name in `postgres.access` that the nodes resolve to different addresses, or that a
 * node does not resolve.
 */
export function listClientNameFindings(spec: RegionSpec, { hosts }: Facts, locateKey: LocateKey): Message[] {
  const clients = listClientHostNames(spec);
  return spec.postgres.access.flatMap(({ address: name = '' }, i) => {
    if (!clients.includes(name)) return [];
    const found = Object.entries(hosts).map(([host, { names }]) => ({
      host,
      to: (getOwn(names, name) ?? []).join(', ') || 'nothing',
    }));
    if (found.every(({ to }) => to === found[0]?.to && to !== 'nothing')) return [];
    const rule = `postgres.access[${String(i)}]`;
    const places = found.map(({ host, to }) => `${to} on ${host}`).join('; ');
    return [{ code: 'CLIENT_NAME_DIFFERS', at: locateKey(`${rule}.address`), rule, name, found: places }];
  });
}

/**
 * Returns one note for each pg_hba.conf line that an administrator has added, with the nodes that have it and those
 * that lack it. A line of an old server needs a note only if a node lacks it.
 */
export function listManualAccessNotes(context: RegionContext, { hosts }: Facts): Message[] {
  const ours = Object.entries(hosts).filter(([, host]) => hasRegionData(context, host));
  const lines = ours.flatMap(([name, host]) =>
    mergeHostAccess(context, host).foreign.map((record) => ({ name, record, rule: formatRule(record) })),
  );
  return [...Map.groupBy(lines, ({ rule }) => rule)].flatMap(([rule, places]) => {
    const without = ours.map(([name]) => name).filter((name) => !places.some((place) => place.name === name));
    if (without.length === 0 && places.every(({ record }) => isCarried(record))) return [];
    return {
      code: 'ACCESS_FOREIGN',
      file: context.accessFile.path,
      rule,
      places: places.map(({ name, record }) => `${name} line ${String(record.line)}`).join(', '),
      without: without.join(', '),
    };
  });
}

/**
 * Returns a warning for each pg_hba.conf line that admits a role without the TLS that the region file requires.
 * Bootstrap does not remove such a line, because other applications might need it.
 */
export function listClearTextFindings(context: RegionContext, { hosts }: Facts): Message[] {
  const rules = listRegionRules(context.spec);
  return Object.entries(hosts)
    .filter(([, found]) => hasRegionData(context, found))
    .flatMap(([host, found]) =>
      mergeHostAccess(context, found).foreign.flatMap((record): Message[] => {
        const roles = [...new Set(listRolesAdmittedWithoutTls(record, rules))].join(', ');
        return roles === '' || isCarried(record)
          ? []
          : [{ code: 'ACCESS_CLEAR_TEXT', host, line: record.line, rule: formatRule(record), roles }];
      }),
    );
}

/**
 * Returns a note for each password with an outer blank or an invisible character, which a paste or an arrow key may
 * have added.
 */
export function listPasswordBlankFindings(passwords: RegionContext['passwords']): Message[] {
  const { fencing, roles, replication, owner, source, quorum, poolers } = passwords;
  return [fencing, roles, { replication, owner, source, quorum, poolers }]
    .flatMap((byName) => Object.entries(byName))
    .flatMap(([what, password]): Message[] => {
      const flaw = describeUnseenCharacter(password);
      return flaw === undefined ? [] : [{ code: 'PASSWORD_BLANK', what, flaw }];
    });
}

function describeUnseenCharacter(password: string): string | undefined {
  const [hidden] = hiddenCharacter.exec(password) ?? [];
  if (hidden !== undefined) return `has ${describeCharacter(hidden)}`;
  return password === password.trim() ? undefined : 'starts or ends with a blank';
}
