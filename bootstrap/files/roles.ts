// The roles and databases of the region file, and the SQL that creates or changes them.
import { getOwn } from '../../lib/own-property.ts';
import { healthRoleSql } from '../../lib/postgres/server/health-role.ts';
import { disableStatementLoggingSql } from '../../lib/postgres/sql/secret-statements.ts';
import type { RegionSpec } from '../region-file/schema.ts';
import type { Passwords } from '../region-file/passwords.ts';

/** One entry of `postgres.roles` in the region file. */
type RoleKeys = RegionSpec['postgres']['roles'][number];

export type WantedRole = Omit<RoleKeys, 'password'>;
export type WantedDatabase = Omit<RegionSpec['postgres']['databases'][number], 'encoding'> & {
  readonly encoding?: string;
};

/** Returns all roles of the region file: the replication role, the owner of the application's database, and `postgres.roles`. */
export function listRoles({ postgres: { replication, database, roles } }: RegionSpec): WantedRole[] {
  const plain = { login: true, member_of: [] };
  const owner = roles.find(({ name }) => name === database.owner);
  return [
    { ...plain, name: replication.user, replication: true },
    owner ?? { ...plain, name: database.owner },
    ...roles.filter((role) => role !== owner),
  ];
}

/** Returns the key `superuser` of the owner of the application's database. */
export function findOwnerSuperuserKey({ postgres: { database, roles } }: RegionSpec): boolean | undefined {
  return roles.find(({ name }) => name === database.owner)?.superuser;
}

/**
 * Returns the region file with which the first instance gets its roles. ManageIQ's replication code needs a superuser. The preset grants
 * that only where all roles are new. The owner in a running region, a backup or a source gains it by an explicit key alone.
 */
export function addNewOwnerRights(spec: RegionSpec): RegionSpec {
  const { application, source, database } = spec.postgres;
  const bringsRoles = source !== undefined && source.dump_file === undefined;
  if (application !== 'manageiq' || bringsRoles) return spec;
  const roles = spec.postgres.roles.map((role) => (role.name === database.owner ? { superuser: true, ...role } : role));
  return { ...spec, postgres: { ...spec.postgres, roles } };
}

/** Returns the application's database and `postgres.databases`. */
export function listDatabases({ postgres: { database, databases } }: RegionSpec): WantedDatabase[] {
  const { name, owner, extensions } = database;
  return [{ name, owner, extensions }, ...databases];
}

export function listRolePasswords({ postgres }: RegionSpec, passwords: Passwords): Readonly<Record<string, string>> {
  const { replication, database } = postgres;
  return { ...passwords.roles, [replication.user]: passwords.replication, [database.owner]: passwords.owner };
}

/** The passwords that earlier releases gave to roles of these names, if the region file had none for them. Everybody can know them. */
export const publicPasswords: ReadonlyMap<string, string> = new Map([
  ['constructor', 'function Object() { [native code] }'],
  ['__proto__', '[object Object]'],
]);

const rolePrivileges = ['superuser', 'createdb', 'createrole', 'replication'] as const;

/**
 * Returns how a PostgreSQL role differs from its definition in the region file. `found`: the role's present attributes on the server, such
 * as `createdb` and `member of pg_monitor`.
 */
export function findRoleDifferences(role: WantedRole, found: readonly string[]): string[] {
  const wanted = [['login', role.login], ...rolePrivileges.map((power) => [power, role[power]] as const)] as const;
  const limit = role.connections === undefined ? [] : [`connections ${String(role.connections)}`];
  return [
    ...wanted.flatMap(([word, value]) =>
      value === undefined || found.includes(word) === value ? [] : [value ? `no ${word}` : word],
    ),
    ...[...limit, ...role.member_of.map((group) => `member of ${group}`)].flatMap((word) =>
      found.includes(word) ? [] : [`not ${word}`],
    ),
  ];
}

function formatRoleSql(role: WantedRole, verifier: string | undefined): string {
  const rights = rolePrivileges.flatMap((power) =>
    role[power] === undefined ? [] : [`${role[power] ? '' : 'NO'}${power.toUpperCase()}`],
  );
  const words = [
    role.login ? 'LOGIN' : 'NOLOGIN',
    ...rights,
    ...(role.connections === undefined ? [] : [`CONNECTION LIMIT ${String(role.connections)}`]),
    ...(verifier === undefined ? [] : [`PASSWORD '${verifier}'`]),
  ];
  return `
DO $do$ BEGIN
  IF NOT EXISTS (SELECT FROM pg_roles WHERE rolname = '${role.name}') THEN CREATE ROLE "${role.name}"; END IF;
END $do$;
ALTER ROLE "${role.name}" ${words.join(' ')};`;
}

/**
 * SQL functions that pg_rewind calls on the primary. Bootstrap allows the replication role to execute them.
 * https://www.postgresql.org/docs/current/app-pgrewind.html#id-1.9.5.9.7
 */
const rewindFunctions = [
  'pg_ls_dir(text, boolean, boolean)',
  'pg_stat_file(text, boolean)',
  'pg_read_binary_file(text)',
  'pg_read_binary_file(text, bigint, bigint, boolean)',
].map((name) => `pg_catalog.${name}`);

function formatDatabaseSql({ name, owner, encoding = 'UTF8', locale }: WantedDatabase): string {
  const localeClause = locale === undefined ? '' : ` LOCALE ''${locale}''`;
  return `SELECT 'CREATE DATABASE "${name}" OWNER "${owner}" ENCODING ''${encoding}''${localeClause} TEMPLATE template0'
WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = '${name}') \\gexec
ALTER DATABASE "${name}" OWNER TO "${owner}";
`;
}

/** Returns the SQL that creates the extensions of a database, in the schema `public` unless an extension requires another schema. */
function formatExtensionsSql({ name, extensions }: WantedDatabase): string {
  if (extensions.length === 0) return '';
  return `\\connect "${name}"
SET search_path = public;
${extensions.map((extension) => `CREATE EXTENSION IF NOT EXISTS "${extension}";\n`).join('')}`;
}

/**
 * Returns the SQL that creates or changes all roles and databases of the region file. The SQL contains password verifiers: never log it.
 */
export function formatRolesAndDatabasesSql(
  spec: RegionSpec,
  verifiers: Readonly<Record<string, string | undefined>>,
): string {
  const { user } = spec.postgres.replication;
  const roles = listRoles(spec);
  const databases = listDatabases(spec);
  const grants = roles.flatMap(({ name, member_of }) => member_of.map((group) => `GRANT "${group}" TO "${name}";\n`));
  return `${disableStatementLoggingSql};
BEGIN;${roles.map((role) => formatRoleSql(role, getOwn(verifiers, role.name))).join('')}
${grants.join('')}${rewindFunctions.map((name) => `GRANT EXECUTE ON FUNCTION ${name} TO "${user}";\n`).join('')}DO $do$ BEGIN -- a rewind starts with a checkpoint of the primary; the role exists since version 15
  IF EXISTS (SELECT FROM pg_roles WHERE rolname = 'pg_checkpoint') THEN GRANT pg_checkpoint TO "${user}"; END IF;
END $do$;
${healthRoleSql}COMMIT;
${databases.map(formatDatabaseSql).join('')}${databases.map(formatExtensionsSql).join('')}`;
}
