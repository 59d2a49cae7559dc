// The goals that each standby has a base backup of the first node, and that only Pacemaker runs PostgreSQL.
import { buildGoalCall, parseCallAnswer } from '../../lib/host/node-calls/call.ts';
import { discardFirstCloneCall, firstCloneCall, walLinkCall } from '../../lib/node/data/first-clone.ts';
import { nameDirectoryCall, prepareDirectoryCall } from '../../lib/node/data/new-directory.ts';
import type { RegionContext } from '../context.ts';
import { listNodeNames } from '../engine/requirements.ts';
import { startServerArgv, stopServerArgv } from '../server/commands.ts';
import { serviceUser } from '../server/data-directory.ts';
import { formatTlsConninfo } from '../server/tls.ts';
import { findClusterFacts, getHostFacts, type Facts, type HostFacts } from '../look/facts.ts';
import { hasPostgresResource } from '../cluster/cib/desired-configuration.ts';
import type { Command, Goal } from '../engine/goal.ts';
import { isRegionCluster } from '../cluster/goals.ts';
import { quoteConninfoValue } from '../../lib/postgres/client/conninfo.ts';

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
  // A server counts as running outside the cluster if the CIB has no PostgreSQL resource. But Pacemaker may be active
  // although it did not answer the last query of the CIB. The running server could then be Pacemaker's primary with
  // clients, so bootstrap does not stop it.
  const mayBeManaged = (facts: Facts, { units, corosync }: HostFacts) =>
    findClusterFacts(facts) === undefined &&
    units['pacemaker.service']?.active === true &&
    isRegionCluster(context, corosync);
  const listStrays = (facts: Facts): string[] =>
    listNodeNames(context).filter((name) => {
      const host = getHostFacts(facts, name);
      return host.server.state !== 'stopped' && !isManagedByPacemaker(context, facts) && !mayBeManaged(facts, host);
    });
  const run = stopServerArgv(context, context.layout.data);
  return {
    id: 'postgres/handed-over',
    title: 'no PostgreSQL runs outside the cluster',
    lacks: (facts) => listStrays(facts).map((name) => `${name}: PostgreSQL runs`),
    commands: (facts) => listStrays(facts).map((on) => ({ on, summary: 'stop PostgreSQL', run })),
  };
}
