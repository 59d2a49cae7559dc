// Draws state diagrams for the documentation. The agent's diagram is derived by running the agent's rules on simulated
// servers.
import { runAction } from '../agent/loop.ts';
import { classifyServer, type Snapshot, type ServerState } from '../agent/snapshot.ts';
import type { TableAction } from '../agent/table.ts';
import { exitCodes } from '../meta/exit-codes.ts';
import { aCall, aSnapshotOfEachState, PretendRegion } from '../test/unit/agent/pretend-region.ts';

export type Edge = Readonly<{ from: string; to: string; label: string }>;

const formatMermaidId = (name: string): string => name.replaceAll(' ', '_');

/**
 * Returns a Mermaid state diagram. Edges between the same two states become one arrow. `notes` adds a second line of
 * text to a state.
 */
export function formatMermaidDiagram(edges: readonly Edge[], notes: Readonly<Record<string, string>> = {}): string {
  const states = [...new Set(edges.flatMap(({ from, to }) => [from, to]))];
  const arrows = new Map<string, Set<string>>();
  for (const { from, to, label } of edges) {
    const arrow = `${formatMermaidId(from)} --> ${formatMermaidId(to)}`;
    arrows.set(arrow, (arrows.get(arrow) ?? new Set()).add(label));
  }
  const lines = [
    ...states.map((name) => `${formatMermaidId(name)} : ${name}`),
    ...states.flatMap((name) => (notes[name] === undefined ? [] : [`${formatMermaidId(name)} : ${notes[name]}`])),
    ...[...arrows].map(([arrow, labels]) => `${arrow} : ${[...labels].join(', ')}`),
  ];
  return `\`\`\`mermaid\nstateDiagram-v2\n${lines.map((line) => `  ${line}\n`).join('')}\`\`\`\n`;
}

const listTransitions = <T>(list: readonly T[]): readonly (readonly [T, T])[] =>
  list.slice(1).flatMap((to, n) => (list[n] === undefined || list[n] === to ? [] : [[list[n], to] as const]));

/**
 * Runs one action of the agent on a simulated server. Returns the states that the server passes through, and the exit
 * code.
 */
async function simulateAction(
  action: TableAction,
  snapshot: Snapshot,
): Promise<{ states: readonly ServerState[]; code: number }> {
  const region = new PretendRegion(snapshot);
  const states = [classifyServer(snapshot)];
  const { exit } = await runAction(action, aCall(), {
    look: region.look,
    report: region.report,
    act: async (step) => {
      await region.act(step);
      states.push(classifyServer(region.now));
      return undefined;
    },
  });
  return { states, code: exitCodes[exit].code };
}

/**
 * Returns the diagram of PostgreSQL's states and of the agent's actions that change them. The simulated region is
 * healthy and has rep_mode=async.
 */
export async function drawAgentDiagram(): Promise<string> {
  const edges: Edge[] = [];
  const notes: Record<string, string> = {};
  for (const [state, snapshot] of Object.entries(aSnapshotOfEachState)) {
    for (const label of ['start', 'promote', 'demote', 'stop'] as const)
      for (const [from, to] of listTransitions((await simulateAction(label, snapshot)).states))
        edges.push({ from, to, label });
    // The exit code of a monitor may depend on standby.signal, which shows the role of a server that does not answer.
    const codes = [snapshot, { ...snapshot, standbySignal: true }].map((one) => simulateAction('monitor', one));
    const different = new Set((await Promise.all(codes)).map(({ code }) => code));
    notes[state] = `monitor returns ${[...different].join(' or ')}`;
  }
  return formatMermaidDiagram(edges, notes);
}
