// The goals that the nodes follow the old server (`postgres.source.clone.follow`), and that they give this up.
import { buildGoalCall } from '../../../lib/host/node-calls/call.ts';
import { nameSlot, type Follower } from '../../../lib/node/follower/record.ts';
import { listNodeNames } from '../../engine/requirements.ts';
import { beginFollowerCall, forgetFollowerCall, startFollowerCall, stopFollowerCall } from '../follower/server.ts';
import { canResume, describeStream } from '../../../lib/node/follower/stream.ts';
import type { RegionContext } from '../../context.ts';
import { serviceUser } from '../../server/data-directory.ts';
import type { Facts } from '../../look/facts.ts';
import type { Command, Goal } from '../../engine/goal.ts';
import { listCopyStages } from '../../database/instance-goal.ts';
import { findOldServer, findRecord, findStream, getLogin, listFollowingNodes, seenFrom } from './facts.ts';
import { dropSlotsCall } from '../follower/stop.ts';
import { listRehearsalRemovalCommands } from '../rehearsal/commands.ts';

function describeFollower(context: RegionContext, node: string): Follower {
  const { spec, layout } = context;
  const { password: _, ...source } = getLogin(context);
  return {
    region: spec.region,
    node,
    nodes: listNodeNames(context),
    source,
    user: serviceUser,
    bindir: layout.bindir,
    data: layout.building,
    port: spec.postgres.port,
    passfile: `${layout.passfile}-old-server`,
  };
}

const stopFollowerCommand = (on: string): Command => ({
  on,
  summary: 'stop following the old server',
  ...buildGoalCall(stopFollowerCall, undefined),
});

export const forgetFollowerCommand = (on: string): Command => ({
  on,
  summary: 'remove the unit and the password for the old server',
  ...buildGoalCall(forgetFollowerCall, undefined),
});

/** The preflight has made sure that the old server is the primary, so a copy that cannot catch up may be replaced. */
function needsCopy(context: RegionContext, facts: Facts, node: string): boolean {
  const stream = findStream(context, facts, node);
  return findRecord(facts, node)?.stage !== 'following' || (stream !== undefined && !canResume(stream));
}

function listCopyCommands(context: RegionContext, on: string): readonly Command[] {
  const { discard, fill, attach } = listCopyStages(seenFrom(context, on));
  const request = { follower: describeFollower(context, on), password: context.passwords.source };
  return [
    stopFollowerCommand(on),
    { on, summary: 'create a replication slot on the old server', ...buildGoalCall(beginFollowerCall, request) },
    ...discard,
    ...fill,
    ...attach,
  ];
}

export function findFollowerProblem(context: RegionContext, facts: Facts, node: string): string | undefined {
  if (findRecord(facts, node)?.stage !== 'following') return `${node} has no copy of the old server`;
  const stream = findStream(context, facts, node);
  if (stream === undefined) return 'the old server does not answer';
  if (stream.state !== 'streaming') return `${node} ${describeStream(stream)}`;
  return facts.followers?.get(node)?.isReplaying === true ? undefined : `${node} does not replay the WAL`;
}

export function buildFollowingGoal(context: RegionContext): Goal {
  const [nodes, login] = [listNodeNames(context), getLogin(context)];
  return {
    id: 'move/following',
    title: `each node has a copy of ${login.address}, and streams from it`,
    withinSeconds: 30,
    lacks: (facts) => nodes.flatMap((node) => findFollowerProblem(context, facts, node) ?? []),
    commands: (facts) =>
      nodes
        .filter((node) => findFollowerProblem(context, facts, node) !== undefined)
        .flatMap((on) => [
          ...(needsCopy(context, facts, on) ? listCopyCommands(context, on) : []),
          { on, summary: 'start the copy as a standby of the old server', ...buildGoalCall(startFollowerCall, login) },
        ]),
  };
}

/** The records go last: until then the same command continues, and the status shows what the old server retains. */
export function buildMoveAbortedGoal(context: RegionContext): Goal {
  const login = getLogin(context);
  const listSlots = (facts: Facts): string[] =>
    listNodeNames(context)
      .map((node) => nameSlot(context.spec.region, node))
      .filter((slot) => findOldServer(context, facts)?.slots.some(({ name }) => name === slot) === true);
  return {
    id: 'move/aborted',
    title: `no node follows ${login.address}, which keeps no slot for them`,
    lacks: (facts) => [
      ...listFollowingNodes(facts).map((node) => `${node} has a copy of the old server`),
      ...listSlots(facts).map((slot) => `the old server has the slot ${slot}`),
    ],
    effects: () => ['none on the old server; the copies on the nodes are deleted'],
    commands: (facts) => [
      ...listRehearsalRemovalCommands(context),
      ...listFollowingNodes(facts).map(stopFollowerCommand),
      {
        on: context.layout.first.name,
        summary: 'drop the replication slots on the old server',
        ...buildGoalCall(dropSlotsCall, { login, slots: listSlots(facts) }),
      },
      ...listFollowingNodes(facts).flatMap((on) => [
        ...listCopyStages(seenFrom(context, on)).discard,
        forgetFollowerCommand(on),
      ]),
    ],
  };
}
