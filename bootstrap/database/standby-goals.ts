// The goals that each standby has a base backup of the first node, and that only Pacemaker runs PostgreSQL.
import { buildGoalCall, parseCallAnswer } from '../../lib/host/node-calls/call.ts';
import type { Argv } from '../../lib/host/processes/exec.ts';
import { formatCommandLine } from '../../lib/host/processes/shell.ts';
import { formatPgOptionsAssignment } from '../../lib/postgres/client/session-settings.ts';
import { discardFirstCloneCall, firstCloneCall, walLinkCall } from '../../node/data/first-clone.ts';
import { nameDirectoryCall, prepareDirectoryCall } from '../../node/data/new-directory.ts';
import type { RegionContext } from '../context.ts';
import { serviceUser } from '../server/data-directory.ts';
import { formatTlsConninfo } from '../server/tls.ts';
import { findClusterFacts, getHostFacts, type Facts, type HostFacts } from '../look/facts.ts';
import { hasPostgresResource } from '../cluster/cib/desired-configuration.ts';
import type { Command, Goal } from '../engine/goal.ts';
import { isRegionCluster } from '../cluster/goals.ts';
import { listProblemsOnNodes, listNodeNames } from '../hosts/goals.ts';
import { quoteConninfoValue } from '../../lib/postgres/client/conninfo.ts';

/** Returns the command that runs a program as the user postgres, in the directory /. */
export function asServiceUserArgv(...argv: Argv): Argv {
  return ['env', '-C', '/', 'runuser', '-u', serviceUser, '--', ...argv];
}

/**
 * Returns the command that runs the SQL of its input as the service user, with the session settings that cfha always
 * uses.
 */
export function runSqlArgv({ spec, layout }: RegionContext, socket: string | undefined): Argv {
  const server = [...(socket === undefined ? [] : ['-h', socket]), '-p', String(spec.postgres.port), '-d', 'postgres'];
  const asUser: Argv = ['env', '-C', '/', formatPgOptionsAssignment(), 'runuser', '-u', serviceUser, '--'];
  return [...asUser, `${layout.bindir}/psql`, '-XAtq', '-v', 'ON_ERROR_STOP=1', ...server, '-f', '-'];
}

/** Returns the command that starts PostgreSQL. If the start fails, the command prints the end of the server's log. */
export function startServerArgv({ layout }: RegionContext, data: string, options: readonly string[]): Argv {
  const script = `"$1" -w -t 3600 -D "$2" -l "$2/cfha-start.log" -o "$3" start >/dev/null || { tail -c 65536 "$2/cfha-start.log" >&2; exit 1; }; rm -f -- "$2/cfha-start.log"`;
  return asServiceUserArgv(
    'sh',
    '-euc',
    script,
    'start',
    `${layout.bindir}/pg_ctl`,
    data,
    formatCommandLine(options.flatMap((o) => ['-c', o])),
  );
}

export function stopServerArgv({ layout }: RegionContext, data: string): Argv {
  return asServiceUserArgv(`${layout.bindir}/pg_ctl`, '-w', '-t', '300', '-m', 'fast', '-D', data, 'stop');
}

export function reloadCommand({ layout }: RegionContext, name: string): Command {
  const run = asServiceUserArgv(`${layout.bindir}/pg_ctl`, '-D', layout.data, 'reload');
  return { on: name, summary: 'reload PostgreSQL', run };
}

export function prepareDirectoryCommand({ layout }: RegionContext, name: string): Command {
  return {
    on: name,
    summary: 'create an empty directory for the new data',
    ...buildGoalCall(prepareDirectoryCall, { building: layout.building, bindir: layout.bindir, user: serviceUser }),
  };
}

export function renameDirectoryCommand({ layout }: RegionContext, name: string): Command {
  return {
    on: name,
    summary: `rename the complete directory to ${layout.data}`,
    ...buildGoalCall(nameDirectoryCall, { building: layout.building, data: layout.data, user: serviceUser }),
  };
}

/**
 * Returns the commands that give a node without data a verified base backup of the node `from`, with its tablespaces.
 */
export function listBaseBackupCommands(
  context: RegionContext,
  name: string,
  from: { readonly name: string; readonly address: string },
): Command[] {
  const { spec, layout } = context;
  const { building, bindir, data, passfile } = layout;
  const conninfo = `host=${from.address} port=${String(spec.postgres.port)} user=${spec.postgres.replication.user} passfile=${quoteConninfoValue(passfile)} connect_timeout=10${formatTlsConninfo(spec, layout)}`;
  const take = (theirWal: string | null) =>
    buildGoalCall(firstCloneCall, { bindir, conninfo, data, copy: building, theirWal }, serviceUser);
  return [
    {
      on: name,
      summary: 'remove the tablespaces of an unfinished copy',
      ...buildGoalCall(discardFirstCloneCall, { data, copy: building }, serviceUser),
    },
    prepareDirectoryCommand(context, name),
    {
      on: name,
      summary: 'take a base backup with pg_basebackup, and verify it',
      ...take(null),
      inputFrom: {
        on: from.name,
        ...buildGoalCall(walLinkCall, { data }, serviceUser),
        toInput: (result) => take(parseCallAnswer(walLinkCall, result)).input,
      },
      showsProgress: true,
    },
    renameDirectoryCommand(context, name),
  ];
}

export function buildStandbysClonedGoal(context: RegionContext): Goal {
  const { data, first, others } = context.layout;
  const without = (facts: Facts) => others.filter(({ name }) => getHostFacts(facts, name).data.state !== 'ours');
  const startFirst: Command = {
    on: first.name,
    summary: `start PostgreSQL at ${first.address}`,
    run: startServerArgv(context, data, [`listen_addresses=${first.address}`]),
  };
  return {
    id: 'postgres/cloned',
    title: `${others.map(({ name }) => name).join(', ')} ${others.length === 1 ? 'has' : 'have'} a base backup of ${first.name}`,
    lacks: (facts) => without(facts).map(({ name }) => `${name}: no base backup in ${data}`),
    commands: (facts) => [
      ...(getHostFacts(facts, first.name).server.state === 'stopped' ? [startFirst] : []),
      ...without(facts).flatMap(({ name }) => listBaseBackupCommands(context, name, first)),
    ],
  };
}

/** Whether Pacemaker has the PostgreSQL resource. If so, only Pacemaker is allowed to start and stop the server. */
export function isManagedByPacemaker({ spec }: RegionContext, facts: Facts): boolean {
  const found = findClusterFacts(facts)?.configuration;
  return found !== undefined && hasPostgresResource(spec, found);
}

/**
 * The goal that the servers which bootstrap has started for the base backups are stopped before Pacemaker takes over.
 */
export function buildNoUnmanagedServerGoal(context: RegionContext): Goal {
  const all = listNodeNames(context);
  // A server counts as running outside the cluster if the CIB has no PostgreSQL resource. But Pacemaker may be active
  // although it did not answer the last query of the CIB. The running server could then be Pacemaker's primary with
  // clients, so bootstrap does not stop it.
  const mayBeManaged = (facts: Facts, { units, corosync }: HostFacts) =>
    findClusterFacts(facts) === undefined &&
    units['pacemaker.service']?.active === true &&
    isRegionCluster(context, corosync);
  const stray = (facts: Facts, host: HostFacts) =>
    host.server.state !== 'stopped' && !isManagedByPacemaker(context, facts) && !mayBeManaged(facts, host);
  return {
    id: 'postgres/handed-over',
    title: 'no PostgreSQL runs outside the cluster',
    lacks: (facts) => listProblemsOnNodes(all, facts, (host) => (stray(facts, host) ? ['PostgreSQL runs'] : [])),
    commands: (facts) =>
      all
        .filter((name) => stray(facts, getHostFacts(facts, name)))
        .map((name) => ({ on: name, summary: 'stop PostgreSQL', run: stopServerArgv(context, context.layout.data) })),
  };
}
