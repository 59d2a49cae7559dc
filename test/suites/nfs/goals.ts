// Plays bootstrap's goals for disks and mounts on one machine, without the rest of bootstrap.
import type { RegionContext } from '../../../bootstrap/context.ts';
import { formatStorageAndRoutesScript } from '../../../bootstrap/files/storage.ts';
import { parseHostFacts } from '../../../bootstrap/look/facts-reader.ts';
import type { Goal } from '../../../bootstrap/plan/goal.ts';
import { ownerShellFunctions } from '../../../lib/host/files/owner-script.ts';
import type { Stage } from '../../harness/region/stage.ts';
import { expect } from '../../harness/waiting.ts';
import { PretendHosts } from '../../unit/bootstrap/pretend-hosts.ts';

export type NodeGoals = Readonly<{ node: string; context: RegionContext; goals: readonly Goal[] }>;

/** Returns what the goals find on the node, and the commands that the goals would run there. */
export async function inspectGoals(stage: Stage, { node, context, goals }: NodeGoals) {
  const script = `${ownerShellFunctions}${formatStorageAndRoutesScript(context.spec, context.layout, node)}\necho 'data absent'; echo end`;
  const { host } = parseHostFacts(await stage.on(node, ['sh', '-c', script], { timeoutMs: 300_000 }), 'postgresql');
  const { facts } = new PretendHosts(context);
  const real = { ...facts, hosts: { ...facts.hosts, [node]: host } };
  return {
    problems: goals.flatMap((goal) => goal.lacks(real)).filter((line) => line.startsWith(node)),
    commands: goals.flatMap((goal) => goal.commands(real)).filter(({ on }) => on === node),
  };
}

/** Runs the commands of the goals, as bootstrap does. Throws unless the goals hold afterwards. */
export async function reachGoals(stage: Stage, wanted: NodeGoals): Promise<void> {
  for (const command of (await inspectGoals(stage, wanted)).commands) await stage.must(wanted.node, command.run);
  const { problems } = await inspectGoals(stage, wanted);
  expect(problems.length === 0, problems.join('\n'));
}
