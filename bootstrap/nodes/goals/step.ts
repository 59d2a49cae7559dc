// What the goals of a joining node and those of a leaving node share.
import { buildGoalCall, type NodeCall } from '../../../lib/host/node-calls/call.ts';
import type { Argv } from '../../../lib/host/processes/exec.ts';
import { beginNodeChangeArgv } from '../../../lib/pacemaker/node-change.ts';
import { findReaderProblems, listRecoveries } from '../../cluster/health-goals.ts';
import type { RegionContext } from '../../context.ts';
import { lackUnless } from '../../engine/requirements.ts';
import { findClusterFacts, findAgentAttribute, type Facts } from '../../look/facts.ts';
import type { Command, Goal } from '../../engine/goal.ts';
import { isChanging, type NodeChange } from '../change.ts';

export type StepContext = {
  /** The node that joins or leaves. */
  readonly node: string;
  /** The node that runs the commands for the whole cluster. */
  readonly on: string;
  /** The region with all hosts of the change. */
  readonly all: RegionContext;
  /** The region with the nodes that are online before and after the step. */
  readonly others: RegionContext;
  readonly change: NodeChange;
};

/** Returns a context whose goals concern only these nodes. */
export function selectNodes(context: RegionContext, names: readonly string[]): RegionContext {
  return {
    ...context,
    spec: { ...context.spec, nodes: context.spec.nodes.filter(({ name }) => names.includes(name)) },
  };
}

const uninterruptedScript = `said=$("$@" 2>&1) || { code=$?; printf '%s\\n' "$said" >&2; exit "$code"; }`;

/**
 * Returns a command that runs to its end if cfha is killed: it gets no signal of cfha's terminal, and writes to no
 * connection.
 */
export const uninterruptedArgv = (...argv: Argv): Argv => [
  'setsid',
  '--wait',
  'sh',
  '-c',
  uninterruptedScript,
  'uninterrupted',
  ...argv,
];

/** Like `uninterruptedArgv`, for a node call, which outlives its connection by itself. */
export function buildUninterruptedCall<Request, Answer>(
  call: NodeCall<Request, Answer>,
  request: NoInfer<Request>,
): Pick<Command, 'run' | 'input'> {
  const { run, input } = buildGoalCall(call, request);
  return { run: ['setsid', '--wait', ...run], input };
}

export function readDataStatus({ spec }: RegionContext, facts: Facts, name: string): string {
  return findAgentAttribute(spec, facts, name, 'dataStatus') ?? '';
}

export function buildBannedGoal({ node, on, all }: StepContext): Goal {
  return {
    id: 'banned',
    title: `Pacemaker keeps PostgreSQL off ${node} during the change`,
    withinSeconds: 30,
    lacks: (facts) => lackUnless(isChanging(findClusterFacts(facts), node), `${node}: no constraint`),
    commands: () => [
      { on, summary: `ban PostgreSQL from ${node}`, run: beginNodeChangeArgv(all.spec.cluster.resources.clone, node) },
    ],
  };
}

export function buildStreamingGoal(context: RegionContext, names: readonly string[]): Goal {
  return {
    id: 'streaming',
    title: `the data on ${names.join(', ')} are up to date`,
    withinSeconds: 600,
    recoveries: (facts) => listRecoveries(context, facts),
    lacks: (facts) =>
      names.flatMap((name) =>
        context.spec.nodes.some((node) => node.name === name && node.role === 'reader')
          ? findReaderProblems(selectNodes(context, [name]).spec, facts)
          : lackUnless(
              /^(STREAMING(?!\|READER)|LATEST)/.test(readDataStatus(context, facts, name)),
              `${name} does not stream from the primary`,
            ),
      ),
    commands: () => [],
  };
}
