// Compares the roles, the owners of databases and the user maps of an old server with the region's. Pure.
import { matchesMd5Verifier } from '../../../lib/postgres/sql/password-verifier.ts';
import type { Difference } from './difference.ts';
import type { Picture, Role } from './picture.ts';
import type { Wishes } from './wishes.ts';

const attributes = ['login', 'superuser', 'createdb', 'createrole', 'replication', 'connections'] as const;

function comparePassword(old: Role, next: Role, wishes: Wishes): readonly Difference[] {
  if (old.password === next.password || old.password === null) return [];
  const role = old.name;
  const given = wishes.roles.find(({ name }) => name === role)?.password?.given ?? '';
  if (matchesMd5Verifier(old.password, { role, password: given }))
    return [
      {
        says: `the password of ${role} will be stored as SCRAM instead of md5, because a rule of the region file needs that. Old drivers, and a pooler that has copied the hash, cannot log in then`,
        remedy:
          'Limit postgres.clients to the networks that the old server admits, and take the role out of postgres.access',
      },
    ];
  const orRename = role === wishes.replicationUser ? ', or choose another name in postgres.replication.user' : '';
  return [
    {
      says: `the region would give ${role} another password than it has today`,
      remedy: `Write the present password into that role’s password file${orRename}`,
    },
  ];
}

function compareAttributes(old: Role, next: Role): readonly Difference[] {
  const changes = [
    ...attributes
      .filter((name) => old[name] !== next[name])
      .map((name) => `${name}: ${String(old[name])} -> ${String(next[name])}`),
    ...old.groups.filter((group) => !next.groups.includes(group)).map((group) => `no longer a member of ${group}`),
    // Bootstrap gives its replication role this group, for pg_rewind.
    ...next.groups
      .filter((group) => !old.groups.includes(group) && group !== 'pg_checkpoint')
      .map((group) => `now a member of ${group}`),
  ];
  if (changes.length === 0) return [];
  const remedy = 'Describe the role in the region file as it is today';
  return [{ says: `the role ${old.name} changes (${changes.join(', ')})`, remedy }];
}

function compareRole(old: Role, next: Picture, wishes: Wishes): readonly Difference[] {
  const moved = next.roles.find(({ name }) => name === old.name);
  if (moved === undefined)
    return [
      { says: `the region lacks the role ${old.name}`, remedy: 'Wait until the nodes have caught up, and try again' },
    ];
  return [...comparePassword(old, moved, wishes), ...compareAttributes(old, moved)];
}

export function compareRoles(old: Picture, next: Picture, wishes: Wishes): readonly Difference[] {
  const owners = old.databases.flatMap(({ name, owner }) => {
    const moved = next.databases.find((one) => one.name === name)?.owner ?? 'nobody';
    const says = `the database ${name} belongs to ${owner} today, and to ${moved} in the region`;
    return moved === owner ? [] : [{ says, remedy: 'Name the present owner in the region file' }];
  });
  const maps = { says: 'the region has other user maps than pg_ident.conf has today', remedy: 'Try again' };
  return [
    ...old.roles.flatMap((role) => compareRole(role, next, wishes)),
    ...owners,
    ...(old.maps.join('\n') === next.maps.join('\n') ? [] : [maps]),
  ];
}
