// The goals of `cfha cutover`, between which the clients wait. What can be done before the old server stops is done
// before.
import { buildGoalCall } from '../../../lib/host/node-calls/call.ts';
import { pushCibArgv } from '../../../lib/pacemaker/pcs.ts';
import { stopOldServerCall } from '../../../node/follower/old-server.ts';
import { completeFollowerCall, flushFollowerCall, stopFollowerCall } from '../follower/server.ts';
import { cutoverCibCopies } from '../follower/state.ts';
import type { RegionContext } from '../../context.ts';
import { getHostFacts, type Facts } from '../../look/facts.ts';
import type { Command, Goal } from '../../plan/goal.ts';
import { listResourceEditCommands } from '../../plan/goals/configuration.ts';
import { listCopyStages } from '../../plan/goals/data/first-instance.ts';
import { isManagedByPacemaker } from '../../plan/goals/data/standby-data.ts';
import { listNodeNames } from '../../plan/goals/nodes.ts';
import { getLogin, isOldServerStopped, listFollowingNodes, seenFrom } from './facts.ts';
import { forgetFollowerCommand } from './follow-goals.ts';

const { original, changed, ready } = cutoverCibCopies;

export function buildOldServerStoppedGoal(context: RegionContext): Goal {
  const [on, login] = [context.layout.first.name, getLogin(context)];
  return {
    id: 'move/stopped',
    title: `the old server ${login.address} is shut down, and can start only as a standby`,
    lacks: (facts) => (isOldServerStopped(context, facts) ? [] : [`${login.address} is the primary`]),
    withinSeconds: 30,
    effects: () => [
      `${login.address} disconnects all clients for good; they wait some seconds for the region`,
      'unlogged tables arrive empty, and replication slots stay on the old server',
    ],
    commands: (facts) => [
      { on, summary: 'remove the CIB of an interrupted cutover', run: ['rm', '-f', ready] },
      ...listResourceEditCommands(context, facts, cutoverCibCopies),
      { on, summary: 'keep the changed CIB for later', run: ['mv', changed, ready] },
      ...listNodeNames(context).map((node) => ({
        on: node,
        summary: 'write the buffers of the copy to disk',
        ...buildGoalCall(flushFollowerCall, undefined),
      })),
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
      { on, summary: 'remove both CIB files', run: ['rm', '-f', ready, original] },
    ],
  };
}
