// Predicts what Pacemaker would do if a node were lost now. crm_simulate(8) runs the scheduler on a copy of the CIB,
// and changes nothing.
import { findPrimaryNode, type View } from '../lib/pacemaker/cib/region-view.ts';
import type { Hosts } from '../lib/host/hosts.ts';
import type { NodeLossPrediction } from './diagnosis.ts';
import { listPromotableNodes } from '../lib/pacemaker/standbys.ts';

/**
 * Returns Pacemaker's reaction to the loss of each online node. A node is left out if its simulation fails on every
 * host.
 */
export async function predictNodeLosses({ names, run }: Hosts, view: View): Promise<readonly NodeLossPrediction[]> {
  const predict = async (node: string): Promise<readonly NodeLossPrediction[]> => {
    for (const host of names) {
      const { code, stdout } = await run(host, {
        argv: ['crm_simulate', '--live-check', '--run', `--node-fail=${node}`],
        timeoutMs: 20_000,
      });
      if (code === 0) return [{ node, says: describeNodeLossReaction(stdout, view, node) }];
    }
    return [];
  };
  return (await Promise.all(view.nodes.filter(({ online }) => online).map(({ name }) => predict(name)))).flat();
}

function describeNodeLossReaction(output: string, view: View, lost: string): string {
  const summary = output.split('Transition Summary:')[1] ?? '';
  const fencing = summary.includes('* Fence ') ? `${lost} is fenced` : `${lost} is NOT fenced`;
  const primary = findPrimaryNode(view)?.name ?? lost;
  if (primary !== lost) return `${fencing}; ${primary} stays the primary`;
  const promotedNode = findPromotedNode(summary, view);
  if (promotedNode !== undefined) return `${fencing}; ${promotedNode} is promoted`;
  // With several standbys, the simulation shows no promotion: the agents set a promotion score only after they have
  // compared the standbys' WAL. crm_simulate runs no agents.
  return `${fencing}; ${listPromotableNodes(view).length > 2 ? 'the standbys would first have to elect a primary' : 'NO node is promoted'}`;
}

/**
 * Returns the node that the simulation promotes, from a line such as `* Promote    postgresql:1   ( Unpromoted -> Promoted db2 )`.
 */
function findPromotedNode(summary: string, view: View): string | undefined {
  const promotion = summary
    .split('\n')
    .find((line) => /\* Promote +([^\s:]+)/.exec(line)?.[1] === view.resource && !line.includes('blocked'));
  return /(\S+) +\)/.exec(promotion ?? '')?.[1];
}
