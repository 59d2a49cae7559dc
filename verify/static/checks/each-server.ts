// What the checks of PostgreSQL share: one verdict over the servers of all nodes.
import { getOwn } from '../../../lib/own-property.ts';
import { findNode } from '../../../lib/pacemaker/cib/region-view.ts';
import { getReplayDelaySeconds } from '../../../lib/pacemaker/node-roles.ts';
import { standbyLimitNames } from '../../../lib/postgres/settings/standby-limits.ts';
import type { NodeFacts, ServerFacts, VerifyFacts } from '../facts.ts';
import { createUnknownVerdict, failIfProblems, type CheckVerdict } from '../../../status/judge/configuration/check.ts';

export const standbyCitation = 'PostgreSQL manual, 27.2 Log-Shipping Standby Servers, and pg_rewind';

type NodeWithServer = NodeFacts & { readonly server: ServerFacts };

export function listNodesWithServer(nodes: readonly NodeFacts[]): readonly NodeWithServer[] {
  return nodes.filter((node): node is NodeWithServer => node.server !== undefined);
}

export function judgeEachServer(
  nodes: readonly NodeFacts[],
  problem: (server: ServerFacts, node: NodeWithServer) => string | undefined,
  evidence: string,
): CheckVerdict {
  const served = listNodesWithServer(nodes);
  if (served.length === 0) return createUnknownVerdict('no PostgreSQL server answers');
  return judgeEachNode(served, (node) => problem(node.server, node), evidence);
}

export function judgeEachNode<Node extends NodeFacts>(
  nodes: readonly Node[],
  problem: (node: Node) => string | undefined,
  evidence: string,
): CheckVerdict {
  if (nodes.length === 0) return createUnknownVerdict('no node answers');
  const bad = nodes.flatMap((node) => {
    const says = problem(node);
    return says === undefined ? [] : [`${node.node}: ${says}`];
  });
  return failIfProblems(bad, evidence);
}

export function readSetting(server: ServerFacts, name: string): string {
  return getOwn(server.settings, name) ?? '';
}

const describeChange = (assignment: string): string =>
  `correct the region file if it has this setting; otherwise, in psql on every node: alter system set ${assignment};`;

/** Returns the remedy for a setting that a reload applies. */
export const describeReload = (assignment: string): string => `${describeChange(assignment)} select pg_reload_conf();`;

/** Returns the remedy for a setting that needs a restart. */
export const describeRestart = (assignment: string): string =>
  `${describeChange(assignment)} then cfha restart NODE, the standbys first`;

/**
 * A delayed reader needs a former, higher limit for the WAL that it has yet to replay, and keeps it until a later
 * restart.
 */
export function keepsHigherLimit({ nodes, cib }: VerifyFacts, { node, server }: NodeWithServer, name: string): boolean {
  const primary = listNodesWithServer(nodes).find((one) => !one.server.standby);
  return (
    primary !== undefined &&
    standbyLimitNames.some((limit) => limit === name) &&
    getReplayDelaySeconds(findNode(cib.view, node)) > 0 &&
    Number(readSetting(server, name)) > Number(readSetting(primary.server, name))
  );
}
