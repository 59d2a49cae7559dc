// The goal that the primary has the roles, databases and extensions of the region file.
import { getOwn } from '../../../../lib/own-property.ts';
import { healthRole } from '../../../../lib/postgres/server/health-role.ts';
import type { RegionContext } from '../../../context.ts';
import {
  findRoleDifferences,
  formatRolesAndDatabasesSql,
  listDatabases,
  listRolePasswords,
  listRoles,
  publicPasswords,
  type WantedRole,
} from '../../../files/roles.ts';
import { matchesVerifier } from '../../../../lib/postgres/sql/password-verifier.ts';
import { quoteIdentifier } from '../../../../lib/postgres/sql/quoting.ts';
import { getHostFacts, type Facts, type HostFacts, type ServerFacts } from '../../../look/facts.ts';
import { listAgentParameters } from '../../../region-file/schema.ts';
import type { Goal } from '../../goal.ts';
import { listNodeNames } from '../nodes.ts';
import { listLoginRepairs, listMissingLoginClauses } from './replication-login.ts';
import { runSqlArgv } from './standby-data.ts';

type PrimaryFacts = Extract<ServerFacts, { state: 'primary' }>;

function findRoleMismatch(role: WantedRole, server: PrimaryFacts, context: RegionContext): readonly string[] {
  const { spec, passwords } = context;
  const stored = getOwn(server.roles, role.name);
  if (stored === undefined) return [`role ${role.name} is missing`];
  const secret = getOwn(listRolePasswords(spec, passwords), role.name);
  const differences = [
    ...(secret === undefined || matchesVerifier(stored, secret) ? [] : ['different password']),
    ...(role.name === spec.postgres.replication.user
      ? listMissingLoginClauses(context, server).map((clause) => `the standbys need ${clause}`)
      : findRoleDifferences(role, getOwn(server.attributes, role.name) ?? [])),
  ];
  return differences.length === 0 ? [] : [`role ${role.name} differs from the region file: ${differences.join(', ')}`];
}

function findRoleMismatches(server: PrimaryFacts, context: RegionContext): readonly string[] {
  const { roles, attributes } = server;
  return [
    ...listRoles(context.spec).flatMap((role) => findRoleMismatch(role, server, context)),
    ...(roles[healthRole] === undefined ? [`role ${healthRole} of cfha serve is missing`] : []),
    ...(attributes[healthRole]?.includes('no archive status') === true
      ? [`role ${healthRole} may not list the files that wait for the archiver`]
      : []),
  ];
}

/** Returns the roles that have a publicly known password, also those that the region file no longer names. */
function listExposedRoles(server: ServerFacts): readonly string[] {
  if (server.state !== 'primary') return [];
  return [...publicPasswords]
    .filter(([role, password]) => matchesVerifier(getOwn(server.roles, role) ?? '', password))
    .map(([role]) => role);
}

function formatPasswordRemovalSql({ server }: HostFacts): string {
  return listExposedRoles(server)
    .map((role) => `ALTER ROLE ${quoteIdentifier(role)} PASSWORD NULL;\n`)
    .join('');
}

function findDatabaseMismatches(
  server: PrimaryFacts,
  { extensions = {} }: HostFacts,
  { spec }: RegionContext,
): readonly string[] {
  return listDatabases(spec).flatMap(({ name, owner, extensions: wanted }) => {
    if (getOwn(server.databases, name) !== owner) return [`database ${name} is missing or does not belong to ${owner}`];
    const missing = wanted.filter((one) => getOwn(extensions, name)?.includes(one) !== true);
    return missing.length === 0 ? [] : [`database ${name} lacks the extension ${missing.join(', ')}`];
  });
}

export function buildDatabasesPresentGoal(context: RegionContext): Goal {
  const { spec, layout, verifiers } = context;
  const { databases: more } = spec.postgres;
  const { socketdir } = listAgentParameters(spec);
  const primary = (facts: Facts) =>
    listNodeNames(context).find((name) => getHostFacts(facts, name).server.state === 'primary') ?? layout.first.name;
  return {
    id: 'database/present',
    title:
      more.length === 0
        ? `the database ${spec.postgres.database.name} and its roles exist`
        : 'the databases and roles of the region file exist',
    lacks: (facts) => {
      const host = getHostFacts(facts, primary(facts));
      // Without a primary nothing is compared: a new instance gets its roles and databases when it is created.
      if (host.server.state !== 'primary') return [];
      return [
        ...listExposedRoles(host.server).map((role) => `role ${role} has a publicly known password`),
        ...findRoleMismatches(host.server, context),
        ...findDatabaseMismatches(host.server, host, context),
      ];
    },
    commands: (facts) => [
      ...listLoginRepairs(context, facts),
      {
        on: primary(facts),
        summary: 'create roles and databases',
        run: runSqlArgv(context, socketdir),
        input:
          formatPasswordRemovalSql(getHostFacts(facts, primary(facts))) + formatRolesAndDatabasesSql(spec, verifiers),
      },
    ],
  };
}

/** Returns the commands that repair the replication role on the primary; none if it matches the region file. No standby streams before. */
export function listReplicationRoleRepairs(context: RegionContext, facts: Facts): ReturnType<Goal['commands']> {
  const role = listRoles(context.spec).find(({ name }) => name === context.spec.postgres.replication.user);
  if (role === undefined || context.adoption !== undefined) return [];
  const differs = Object.values(facts.hosts).some(
    ({ server }) => server.state === 'primary' && findRoleMismatch(role, server, context).length > 0,
  );
  return differs ? buildDatabasesPresentGoal(context).commands(facts) : [];
}
