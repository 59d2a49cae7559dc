// Goals of `cfha adopt`: a running cluster that an administrator has built becomes a region. With --release the cluster
// gets its former configuration back. PostgreSQL is not restarted and its clients stay connected, because
// `cfha migrate` changes Pacemaker's configuration in maintenance mode.
import { buildGoalCall } from '../../lib/host/node-calls/call.ts';
import type { Argv } from '../../lib/host/processes/exec.ts';
import { getOwn } from '../../lib/own-property.ts';
import { writeAttributeArgv } from '../../lib/pacemaker/attributes.ts';
import { setAgentInFileArgv } from '../../lib/pacemaker/cib/migration.ts';
import * as pcs from '../../lib/pacemaker/pcs.ts';
import { parseConninfoOrEmpty } from '../../lib/postgres/client/conninfo.ts';
import { formatPassfileLine } from '../../lib/postgres/client/passfile.ts';
import { attributes } from '../../meta/attributes.ts';
import { getDesiredConfiguration } from '../cluster/cib/goals.ts';
import type { RegionContext } from '../context.ts';
import { listNodeNames, writeFileCommand } from '../engine/requirements.ts';
import { reloadCommand, includeSettingsCommand } from '../server/commands.ts';
import { checkReleaseCall, prependPasswordCall } from './calls.ts';
import { serviceUser } from '../server/data-directory.ts';
import { adoptionFiles, adoptionFolder, executablePath } from '../../region/inventory/paths.ts';
import { findReplicationAddress } from '../../region/inventory/virtual-ips.ts';
import { getHostFacts, findPostgresResource, getConfiguration, type Facts } from '../look/facts.ts';
import { findAdoptionDifferences, listEditCommands } from '../cluster/cib/configuration-differences.ts';
import { postgresAgent } from '../cluster/cib/desired-configuration.ts';
import type { CibDifference } from '../cluster/cib/difference.ts';
import type { Command, Goal } from '../engine/goal.ts';
import { buildDatabasesPresentGoal } from '../database/databases-goal.ts';
import { isOwnAgent, ownAgent } from '../../meta/agent-names.ts';
import { testNewFilesCommand } from '../server/host-access.ts';

/**
 * The goal that the roles have SCRAM verifiers before pg_hba.conf requires SCRAM. A hand-built cluster may have only
 * md5 hashes. Clients keep their passwords: the preflight has checked that the region file has the same passwords as
 * the server.
 */
export function buildRolesAdoptedGoals(context: RegionContext): Goal[] {
  if (context.adoption !== 'adopt') return [];
  const title = 'the roles of the region file can log in by SCRAM';
  return [{ ...buildDatabasesPresentGoal(context), id: 'adopt/roles', title }];
}

/**
 * The goal that the data directories have the region's cfha.conf. Bootstrap takes a directory with cfha.conf as
 * adopted, so the file is written only after postgresql.conf includes it. If a run is interrupted before the file
 * exists, the next run repeats all commands.
 */
export function buildDataAdoptedGoals(context: RegionContext): Goal[] {
  if (context.adoption !== 'adopt') return [];
  const { layout, settingsFile } = context;
  const listUnmarked = (facts: Facts) =>
    listNodeNames(context).filter((name) => getHostFacts(facts, name).data.state === 'foreign');
  return [
    {
      id: 'adopt/data',
      title: `PostgreSQL reads cfha.conf in ${layout.data}`,
      lacks: (facts) => listUnmarked(facts).map((name) => `${name}: ${layout.data} has no cfha.conf`),
      commands: (facts) => [
        ...listUnmarked(facts).map((on) => testNewFilesCommand(context, on, getHostFacts(facts, on))),
        ...listUnmarked(facts).flatMap((on) => [
          ...listDefaultPassfileCommands(context, facts, on),
          includeSettingsCommand(on, layout.data),
          writeFileCommand(on, settingsFile),
          reloadCommand(context, on),
        ]),
      ],
    },
  ];
}

/**
 * A running standby keeps its connection string, and --release restores it. If that string has no password, as with
 * `trust`, the standby could not connect again under the region's access rules. libpq then looks into ~/.pgpass, at
 * each connection.
 */
function listDefaultPassfileCommands({ spec, passwords }: RegionContext, facts: Facts, on: string): Command[] {
  const found = findPostgresResource(spec, facts);
  const options = parseConninfoOrEmpty(found?.attributes['primary_conninfo_opt']);
  if ('password' in options || 'passfile' in options) return [];
  const { port, replication } = spec.postgres;
  const host = found?.attributes['master_ip'] ?? findReplicationAddress(spec);
  const line = formatPassfileLine({
    host,
    port: String(port),
    user: replication.user,
    password: passwords.replication,
  });
  const call = buildGoalCall(prependPasswordCall, { line }, serviceUser);
  return [{ on, summary: 'add the replication password to ~postgres/.pgpass', ...call }];
}

const findCurrentAgent = ({ spec }: RegionContext, facts: Facts): string | undefined =>
  findPostgresResource(spec, facts)?.agent;

/** Returns the CIB differences that `cfha adopt` corrects in the same step in which it replaces the resource agent. */
function findDifferencesFixedByAdoption(context: RegionContext, facts: Facts): CibDifference[] {
  return findAdoptionDifferences(getDesiredConfiguration(context, facts), getConfiguration(facts));
}

function migrateArgv(resource: string, ...options: readonly string[]): Argv {
  return [executablePath, 'migrate', resource, ...options, '--yes', '--configuration', adoptionFolder];
}

/**
 * The goal that the PostgreSQL resource has the agent cfpgsql and the parameters from the region file. The former
 * configuration is saved on the first node.
 */
export function buildAgentAdoptedGoals(context: RegionContext): Goal[] {
  if (context.adoption !== 'adopt') return [];
  const { layout, dialect, spec } = context;
  const { postgresql } = spec.cluster.resources;
  const run = (summary: string, argv: Argv): Command => ({ on: layout.first.name, summary, run: argv });
  return [
    {
      id: 'adopt/agent',
      title: `Pacemaker runs PostgreSQL with the agent ${postgresAgent}`,
      lacks: (facts) => {
        const agent = findCurrentAgent(context, facts);
        if (isOwnAgent(agent)) return [];
        const differences = findDifferencesFixedByAdoption(context, facts).flatMap(({ descriptions }) => descriptions);
        return [`the agent of ${postgresql} is ${agent ?? 'unknown'}`, ...differences];
      },
      commands: (facts) => [
        run('create a directory for the former configuration', ['install', '-d', '-m', '0700', adoptionFolder]),
        run('save the CIB to a file', pcs.saveCibArgv(adoptionFiles.former)),
        run('copy the saved CIB', ['cp', '-f', adoptionFiles.former, adoptionFiles.adopted]),
        run(
          'change the copy: replace the resource agent',
          setAgentInFileArgv(adoptionFiles.adopted, postgresql, ownAgent),
        ),
        ...listEditCommands(
          findDifferencesFixedByAdoption(context, facts),
          pcs.createCibEditor(adoptionFiles.adopted, dialect),
        ).map((argv) => run(`change the copy: ${argv.slice(3, 6).join(' ')}`, argv)),
        run('push the changes to the cluster in maintenance mode', migrateArgv(postgresql)),
      ],
      withinSeconds: 60,
    },
  ];
}

/** The goal of `cfha adopt --release`: Pacemaker has the configuration that it had before `cfha adopt`. */
export function buildAgentReleasedGoal(context: RegionContext): Goal {
  const { layout, spec } = context;
  const { postgresql } = spec.cluster.resources;
  const run = (summary: string, argv: Argv): Command => ({ on: layout.first.name, summary, run: argv });
  // cfha's agent records each promotion in a node attribute, which the restored agent ocf:heartbeat:pgsql does not
  // update. cfha's agent stops a primary that does not match these records. The attributes are therefore deleted, so
  // that outdated records do not stop the primary after a later `cfha adopt`.
  const forget = (node: string) =>
    run(
      `delete the attribute that records the promotion of ${node}`,
      writeAttributeArgv({ node, name: attributes.timeline.name(postgresql), lifetime: 'forever', value: undefined }),
    );
  const restoring = [
    {
      on: layout.first.name,
      summary: 'check that the former configuration can be restored',
      ...buildGoalCall(checkReleaseCall, {}),
    },
    run('push the former configuration in maintenance mode', migrateArgv(postgresql, '--back')),
  ];
  const isAdopted = (facts: Facts) => isOwnAgent(findCurrentAgent(context, facts));
  const isSaved = (facts: Facts) =>
    getOwn(getHostFacts(facts, layout.first.name).files, adoptionFiles.former) !== undefined;
  return {
    id: 'adopt/released',
    title: 'Pacemaker has its configuration from before cfha adopt',
    lacks: (facts) => [
      ...(isAdopted(facts) ? [`the agent of ${postgresql} is ${findCurrentAgent(context, facts) ?? ''}`] : []),
      ...(isSaved(facts) ? [`${adoptionFolder} still exists`] : []),
    ],
    commands: (facts) => [
      ...(isAdopted(facts) ? restoring : []),
      ...listNodeNames(context).map(forget),
      run('remove the saved configuration', ['rm', '-rf', adoptionFolder]),
    ],
    withinSeconds: 60,
  };
}
