// The goals of `cfha cutover`, between which the clients wait. What can be done before the old server stops is done
// before.
import { buildGoalCall } from '../../../lib/host/node-calls/call.ts';
import { pushCibArgv } from '../../../lib/pacemaker/pcs.ts';
import { listNodeNames } from '../../engine/requirements.ts';
import { flushFollowerCall, stopFollowerCall, formatFollowerConnection } from '../follower/server.ts';
import { cutoverCibCopies } from '../follower/state.ts';
import type { RegionContext } from '../../context.ts';
import { getHostFacts, type Facts, type HostFacts } from '../../look/facts.ts';
import type { Command, Goal } from '../../engine/goal.ts';
import { listResourceEditCommands } from '../../cluster/cib/goals.ts';
import { listCopyStages, listRefreshCommands } from '../../database/instance-goal.ts';
import { isManagedByPacemaker } from '../../database/standby-goals.ts';
import { getLogin, isOldServerStopped, listFollowingNodes, seenFrom, hasEndedStream } from './facts.ts';
import { forgetFollowerCommand } from './follow-goals.ts';
import { formatConninfo } from '../../../lib/postgres/client/conninfo.ts';
import { endPositionFile } from '../../../lib/node/follower/record.ts';
import { listAgentParameters } from '../../../region/file/schema.ts';
import { serviceUser } from '../../server/data-directory.ts';
import { completeFollowerCall, stopOldServerCall } from '../follower/stop.ts';
import { buildSettleCollationsCommand } from '../goals/instance.ts';
import { rebuildWalKeepSize, releaseRebuildWalCall } from '../indexes/calls.ts';
import { listRehearsalRemovalCommands } from '../rehearsal/commands.ts';

const { original, changed, ready } = cutoverCibCopies;

/** The old server's files may have changed since the copy was made. */
function listPreparationCommands(context: RegionContext): readonly Command[] {
  const flush = buildGoalCall(flushFollowerCall, undefined);
  return [
    ...listRehearsalRemovalCommands(context),
    ...listNodeNames(context).flatMap((node) => listRefreshCommands(seenFrom(context, node))),
    buildSettleCollationsCommand(context, formatFollowerConnection(context.spec.postgres.port)),
    ...listNodeNames(context).map((on) => ({ on, summary: 'write the buffers of the copy to disk', ...flush })),
  ];
}

export function buildOldServerStoppedGoal(context: RegionContext): Goal {
  const on = context.layout.first.name;
  const login = getLogin(context);
  return {
    id: 'move/stopped',
    title: `the old server ${login.address} is shut down, and cannot start again`,
    lacks: (facts) => (isOldServerStopped(context, facts) ? [] : [`${login.address} runs`]),
    withinSeconds: 30,
    effects: () => [`${login.address} disconnects all clients for good; they wait for the region`],
    commands: (facts) => [
      { on, summary: 'remove the CIB of an interrupted cutover', run: ['rm', '-f', ready] },
      ...listResourceEditCommands(context, facts, cutoverCibCopies),
      { on, summary: 'keep the changed CIB for later', run: ['mv', changed, ready] },
      ...(hasEndedStream(context, facts) ? [] : listPreparationCommands(context)),
      { on, summary: `shut down ${login.address}`, ...buildGoalCall(stopOldServerCall, login) },
    ],
  };
}

/** Only the first node needs the old server's last record. The others get it from the first node, if they lack it. */
function listTakeOverCommands(context: RegionContext, facts: Facts, on: string): readonly Command[] {
  const { roles, rename, finish } = listCopyStages(seenFrom(context, on));
  const last = [...finish, forgetFollowerCommand(on)];
  if (getHostFacts(facts, on).data.state === 'ours') return last;
  if (on !== context.layout.first.name)
    return [{ on, summary: 'stop the copy', ...buildGoalCall(stopFollowerCall, undefined) }, rename, ...last];
  const summary = 'wait for the last record of the old server, and end the recovery';
  return [{ on, summary, ...buildGoalCall(completeFollowerCall, undefined) }, ...roles, rename, ...last];
}

export function buildCopiesTakenOverGoal(context: RegionContext): Goal {
  return {
    id: 'move/taken-over',
    title: `${context.layout.first.name} has all WAL of the old server, and the copies are the region’s data`,
    lacks: (facts) => listFollowingNodes(facts).map((node) => `${node} still follows the old server`),
    commands: (facts) => listFollowingNodes(facts).flatMap((on) => listTakeOverCommands(context, facts, on)),
  };
}

/** After a reboot the edited copy is gone. The usual goal then creates the resources. */
export function buildResourcesPushedGoal(context: RegionContext): Goal {
  const on = context.layout.first.name;
  return {
    id: 'move/resources',
    title: 'Pacemaker starts PostgreSQL and the virtual IP',
    lacks: (facts) =>
      facts.followers?.get(on)?.hasCibCopy === true || !isOldServerStopped(context, facts)
        ? ['the changed CIB is not in force']
        : [],
    commands: (facts) => [
      ...(isManagedByPacemaker(context, facts)
        ? []
        : [{ on, summary: 'push the changed CIB to the cluster', run: pushCibArgv(ready, original) }]),
      { on, summary: 'remove both CIB files', run: ['rm', '-f', ready, original, endPositionFile] },
    ],
  };
}

/** The first node has kept the WAL of rebuilt indexes for the others, whose copies are from before the rebuild. */
export function buildRebuildWalReleasedGoal(context: RegionContext): Goal {
  const { spec, layout } = context;
  const keepsWal = ({ settingLines = [] }: HostFacts): boolean =>
    settingLines.some(({ name, value }) => name === 'wal_keep_size' && value === rebuildWalKeepSize);
  const listKeepers = (facts: Facts): readonly string[] =>
    listNodeNames(context).filter((node) => keepsWal(getHostFacts(facts, node)));
  const connection = formatConninfo({
    host: listAgentParameters(spec)['socketdir'] ?? '',
    port: String(spec.postgres.port),
  });
  const release = buildGoalCall(releaseRebuildWalCall, { bindir: layout.bindir, connection }, serviceUser);
  return {
    id: 'move/wal-released',
    title: 'no node keeps the WAL of rebuilt indexes',
    lacks: (facts) => listKeepers(facts).map((node) => `${node} keeps that WAL`),
    commands: (facts) =>
      listKeepers(facts).map((on) => ({ on, summary: 'wait for the standbys, and release the WAL', ...release })),
  };
}
