// Plays bootstrap's goals for disks and mounts on one machine, without the rest of bootstrap.
import type { RegionContext } from '../../../bootstrap/context.ts';
import type { Goal } from '../../../bootstrap/engine/goal.ts';
import type { Stage } from '../../harness/region/stage.ts';
import { expect } from '../../harness/waiting.ts';
import { PretendHosts } from '../../unit/bootstrap/pretend-hosts.ts';
import { buildLookRequest } from '../../../bootstrap/look/look-request.ts';
import { lookCall } from '../../../bootstrap/look/call.ts';
import { buildCallCommand } from '../../../lib/host/node-calls/call.ts';
import { parseLook, withInstalledCfha } from '../../harness/bootstrap/look.ts';

export type NodeGoals = Readonly<{ node: string; context: RegionContext; goals: readonly Goal[] }>;

/** Returns what the goals find on the node, and the commands that the goals would run there. */
export async function inspectGoals(stage: Stage, { node, context, goals }: NodeGoals) {
  const { argv, input } = buildCallCommand(lookCall, buildLookRequest(context.spec, context.layout, node));
  const host = parseLook(await stage.on(node, withInstalledCfha(argv), { input, timeoutMs: 300_000 }));
  const { facts } = new PretendHosts(context);
  const real = { ...facts, hosts: { ...facts.hosts, [node]: host } };
  return {
    problems: goals.flatMap((goal) => goal.lacks(real)).filter((line) => line.startsWith(node)),
    commands: goals.flatMap((goal) => goal.commands(real)).filter(({ on }) => on === node),
  };
}

/** Runs the commands of the goals, as bootstrap does. Throws unless the goals hold afterwards. */
export async function reachGoals(stage: Stage, wanted: NodeGoals): Promise<void> {
  for (const { run, input = '' } of (await inspectGoals(stage, wanted)).commands)
    await stage.must(wanted.node, withInstalledCfha(run), { input });
  const { problems } = await inspectGoals(stage, wanted);
  expect(problems.length === 0, problems.join('\n'));
}
