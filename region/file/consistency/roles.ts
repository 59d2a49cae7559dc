// Checks the roles and databases of the region file: unique names, known owners and memberships, locales that match the
// encoding.
import type { Problem } from '../../../lib/config-file/yaml-file.ts';
import { findClosestWord } from '../../../lib/host/did-you-mean.ts';
import { formatSuggestion } from '../../../lib/config-file/values.ts';
import { toList, toMapping, toText, type UntypedMapping } from './untyped-values.ts';

type NamedEntry = { readonly path: string; readonly name: string };

export function findRoleProblems(postgres: UntypedMapping): Problem[] {
  const user = toText(toMapping(postgres['replication'])['user']);
  const database = toMapping(postgres['database']);
  const owner = toText(database['owner']);
  const roles = listNamedEntries(postgres, 'roles');
  const databases = listNamedEntries(postgres, 'databases');
  const main = toText(database['name']);
  return [
    ...(user === undefined || user !== owner
      ? []
      : [
          {
            path: 'postgres.database.owner',
            given: `"${owner}"`,
            expected: 'a role other than postgres.replication.user',
          },
        ]),
    ...findRepeatedNameProblems(roles, user === undefined ? [] : [{ path: 'postgres.replication.user', name: user }]),
    ...findRepeatedNameProblems(databases, main === undefined ? [] : [{ path: 'postgres.database.name', name: main }]),
    ...findOwnerProblems(postgres, [...roles.map(({ name }) => name), ...(owner === undefined ? [] : [owner])]),
    ...findMembershipProblems(postgres, [...roles.map(({ name }) => name), ...(owner === undefined ? [] : [owner])]),
    ...toList(postgres['roles']).flatMap((one, i) => findOwnerPasswordProblems(toMapping(one), i, owner)),
    ...toList(postgres['databases']).flatMap((one, i) =>
      findLocaleProblems(toMapping(one), i, toText(postgres['locale'])),
    ),
  ];
}

const listNamedEntries = (postgres: UntypedMapping, key: 'roles' | 'databases'): NamedEntry[] =>
  toList(postgres[key]).flatMap((one, i) => {
    const name = toText(toMapping(one)['name']);
    return name === undefined ? [] : [{ path: `postgres.${key}[${String(i)}].name`, name }];
  });

function findRepeatedNameProblems(all: readonly NamedEntry[], others: readonly NamedEntry[]): Problem[] {
  return all.flatMap(({ path, name }, i) => {
    const before = [...others, ...all.slice(0, i)].find((one) => one.name === name);
    return before === undefined
      ? []
      : [{ path, given: `"${name}"`, expected: `a unique name: ${before.path} has the same` }];
  });
}

function findOwnerProblems(postgres: UntypedMapping, known: readonly string[]): Problem[] {
  return toList(postgres['databases']).flatMap((one, i) => {
    const owner = toText(toMapping(one)['owner']);
    if (owner === undefined || known.includes(owner)) return [];
    const expected = `a role defined in this file${formatSuggestion(findClosestWord(owner, known))}; add it to postgres.roles`;
    return [{ path: `postgres.databases[${String(i)}].owner`, given: `"${owner}"`, expected }];
  });
}

function findMembershipProblems(postgres: UntypedMapping, known: readonly string[]): Problem[] {
  return toList(postgres['roles']).flatMap((one, i) =>
    toList(toMapping(one)['member_of']).flatMap((group, at) => {
      const name = toText(group);
      if (name === undefined || name.startsWith('pg_') || known.includes(name)) return [];
      const expected = `a role defined in this file, or a predefined one (pg_…)${formatSuggestion(findClosestWord(name, known))}`;
      return [{ path: `postgres.roles[${String(i)}].member_of[${String(at)}]`, given: `"${name}"`, expected }];
    }),
  );
}

/**
 * Returns a problem if `postgres.roles` sets a password for the database owner. The owner's password belongs in
 * `postgres.database.password`.
 */
function findOwnerPasswordProblems(
  { name, password }: UntypedMapping,
  i: number,
  owner: string | undefined,
): Problem[] {
  if (name === undefined || name !== owner || password === undefined) return [];
  const expected = 'nothing: postgres.database.password determines it';
  return [{ path: `postgres.roles[${String(i)}].password`, given: 'a second password', expected }];
}

/** Checks that a database's locale fits its encoding. C and POSIX fit every encoding. */
function findLocaleProblems({ encoding = 'UTF8', locale }: UntypedMapping, i: number, general = 'C.UTF-8'): Problem[] {
  const name = toText(locale) ?? general;
  const isUtf8 = /\.utf-?8(@|$)/i.test(name);
  if (/^(C|POSIX)$/.test(name) || encoding === 'SQL_ASCII' || isUtf8 === (encoding === 'UTF8')) return [];
  const expected = `a locale of the encoding ${String(encoding)}, or C`;
  return [{ path: `postgres.databases[${String(i)}].locale`, given: `"${name}"`, expected }];
}
