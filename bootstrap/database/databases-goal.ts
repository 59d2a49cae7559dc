// The goal that the primary has the roles, databases and extensions of the region file. Only what differs is sent to
// the server.
import { getOwn } from '../../lib/own-property.ts';
import type { RegionContext } from '../context.ts';
import { listNodeNames } from '../engine/requirements.ts';
import { runSqlArgv } from '../server/commands.ts';
import {
  formatDatabaseSql,
  formatExtensionsSql,
  formatSecretTransactionSql,
  listDatabases,
  type Correction,
} from './roles.ts';
import { getHostFacts, type Facts, type HostFacts } from '../look/facts.ts';
import type { Command, Goal } from '../engine/goal.ts';
import { listRoleChanges, listLoginRepairs, type RoleChange } from './role-changes.ts';

function listDatabaseCorrections(
  { spec }: RegionContext,
  { server, extensions = {} }: HostFacts,
): readonly Correction[] {
  if (server.state !== 'primary') return [];
  return listDatabases(spec).flatMap((database) => {
    const { name, owner } = database;
    const missing = database.extensions.filter((one) => getOwn(extensions, name)?.includes(one) !== true);
    const sql = formatExtensionsSql({ name, extensions: missing });
    if (getOwn(server.databases, name) !== owner)
      return {
        says: `database ${name} is missing or does not belong to ${owner}`,
        sql: formatDatabaseSql(database) + sql,
      };
    return missing.length === 0 ? [] : { says: `database ${name} lacks the extension ${missing.join(', ')}`, sql };
  });
}

/** Without a primary nothing is compared: a new instance gets its roles and databases when it is created. */
function findPrimaryHost(context: RegionContext, facts: Facts): Readonly<{ on: string; host: HostFacts }> {
  const isPrimary = (name: string): boolean => getHostFacts(facts, name).server.state === 'primary';
  const on = listNodeNames(context).find(isPrimary) ?? context.layout.first.name;
  return { on, host: getHostFacts(facts, on) };
}

type Corrections = Readonly<{ roles: readonly RoleChange[]; databases: readonly Correction[] }>;

function listCommands(context: RegionContext, facts: Facts, { roles, databases }: Corrections): readonly Command[] {
  // A role may become a member of one that is created later in the list.
  const ofRoles = [...roles.map(({ creation = '' }) => creation), ...roles.map(({ sql }) => sql)].filter(Boolean);
  const input = [
    ...(ofRoles.length === 0 ? [] : [formatSecretTransactionSql(ofRoles)]),
    ...databases.map(({ sql }) => sql),
  ].join('');
  const run = runSqlArgv(context);
  const { on } = findPrimaryHost(context, facts);
  return [
    ...listLoginRepairs(context, facts),
    ...(input === '' ? [] : [{ on, summary: 'create roles and databases', run, input }]),
  ];
}

export function buildDatabasesPresentGoal(context: RegionContext): Goal {
  const { databases: more, database } = context.spec.postgres;
  const compare = (facts: Facts): Corrections => {
    const { host } = findPrimaryHost(context, facts);
    return { roles: listRoleChanges(context, host), databases: listDatabaseCorrections(context, host) };
  };
  return {
    id: 'database/present',
    title:
      more.length === 0
        ? `the database ${database.name} and its roles exist`
        : 'the databases and roles of the region file exist',
    lacks: (facts) => {
      const { roles, databases } = compare(facts);
      return [...roles, ...databases].map(({ says }) => says);
    },
    effects: (facts) => compare(facts).roles.flatMap(({ effect }) => effect ?? []),
    commands: (facts) => listCommands(context, facts, compare(facts)),
  };
}

/**
 * Returns the commands that repair the replication role on the primary; none if it matches the region file. No standby
 * streams before.
 */
export function listReplicationRoleRepairs(context: RegionContext, facts: Facts): readonly Command[] {
  if (context.adoption !== undefined) return [];
  const all = listRoleChanges(context, findPrimaryHost(context, facts).host);
  const roles = all.filter(({ role }) => role === context.spec.postgres.replication.user);
  return listCommands(context, facts, { roles, databases: [] });
}
