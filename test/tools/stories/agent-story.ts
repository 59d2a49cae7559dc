// The story of an agent: its facts as text, and the run of its actions on a simulated node.
import type { Action } from '../../../agent/decide.ts';
import type { Decision } from '../../../agent/decision.ts';
import type { AgentCall } from '../../../agent/invocation.ts';
import { runAction } from '../../../agent/loop.ts';
import { formatReason } from '../../../agent/reasons.ts';
import { classifyServer, type Snapshot, type ServerState } from '../../../agent/snapshot.ts';
import { describeStep, type Step } from '../../../agent/steps.ts';
import type { ClusterNode } from '../../../lib/pacemaker/cib/state.ts';
import type { ServerStatus } from '../../../lib/postgres/server/queries.ts';
import { attributes, type AttributeKey } from '../../../meta/attributes.ts';
import {
  aCall,
  aNode,
  aPrimary,
  anAnswer,
  aSnapshotOfEachState,
  PretendRegion,
} from '../../unit/agent/pretend-region.ts';

type NodeFacts = Partial<Record<AttributeKey, string>> & Partial<Omit<ClusterNode, 'name' | 'attributes'>>;

/** The facts in the story of an agent. `cfha explain --facts` prints them for a live node. */
export type AgentFacts = Readonly<{
  /** Pacemaker calls them one after the other. */
  actions: readonly Action[];
  /** Name of this node; db1 if left out. */
  node?: string;
  /** Parameters of the resource that differ from the simulated region's. */
  parameters?: Readonly<Record<string, string>>;
  /** Further variables of the call. */
  environment?: Readonly<Record<string, string>>;
  server: ServerState;
  /** What differs from the answer of a healthy server. */
  answer?: Partial<ServerStatus>;
  /** Node attributes by their keys, and the state of the node in the CIB. Left out: the cluster cannot be read. */
  nodes?: Readonly<Record<string, NodeFacts>>;
  cluster?: Partial<Omit<NonNullable<Snapshot['cluster']>, 'nodes'>>;
  /** The members that confirm records in their own copy of the CIB. */
  confirm?: readonly string[];
  /** Further facts of `agent/snapshot.ts`. */
  finds?: Partial<Snapshot>;
}>;

function nodeOf([name, facts]: readonly [string, NodeFacts]): readonly [string, ClusterNode] {
  const entries = Object.entries(facts);
  const values = entries.filter(([key]) => key in attributes);
  const state = entries.filter(([key]) => !(key in attributes));
  return [name, aNode(name, Object.fromEntries(values), Object.fromEntries(state))];
}

export function snapshotOf({ server, answer, nodes, cluster, finds }: AgentFacts): Snapshot {
  const known = {
    ...aSnapshotOfEachState[server],
    cluster: nodes && {
      quorate: true,
      fencing: true,
      ...cluster,
      nodes: Object.fromEntries(Object.entries(nodes).map(nodeOf)),
    },
    ...finds,
  };
  if (server !== 'primary' && server !== 'standby') return known;
  return { ...known, session: { answer: server === 'primary' ? aPrimary(answer) : anAnswer(answer) } };
}

export const callOf = ({ parameters, environment, node = 'db1' }: AgentFacts): AgentCall => ({
  ...aCall({ ...parameters }, environment),
  node,
});

/** Plays the actions. Returns the states that the agent finds, its steps, reasons and exits, one a line. */
export async function tellAgentStory(facts: AgentFacts): Promise<readonly string[]> {
  const region = new PretendRegion(snapshotOf(facts));
  region.answering = facts.confirm ?? Object.keys(facts.nodes ?? {});
  const call = callOf(facts);
  const lines: string[] = [];
  // Looks and waits that change nothing are one line.
  const add = (line: string): void => {
    if (lines.at(-1) !== line) lines.push(line);
  };
  const world = {
    look: async () => {
      const found = await region.look();
      const state = `  finds the server ${classifyServer(found)}`;
      if (lines.findLast((line) => line.startsWith('  finds') || !line.startsWith(' ')) !== state) add(state);
      return found;
    },
    act: (step: Step) => {
      add(`    ${step.do === 'wait' ? 'wait' : describeStep(step)}`);
      return region.act(step);
    },
    report: ({ because }: Decision) => {
      if (because !== undefined) add(`    because ${formatReason(because)}`);
    },
  };
  for (const action of facts.actions) {
    lines.push(action);
    const { exit } = await runAction(action, call, world);
    lines.push(`  exits with ${exit}`);
  }
  return lines;
}
