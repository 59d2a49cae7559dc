// Reads the state of a region on one of its nodes: the CIB, the local server, and what the other nodes have published.
import type { Exec } from '../lib/host/processes/exec.ts';
import { collectStatusFacts } from './collect/facts.ts';
import { addPeerProblemWarnings } from './report/node-reports.ts';
import { judgeRegion, type RegionStatus } from './report/region-status.ts';
import type { View } from '../lib/pacemaker/cib/region-view.ts';
import { readRegion } from './collect/cib-query.ts';
import { buildRegionState, type RegionState } from './report/region-state.ts';

/** `warningsOf`: with `all nodes`, the codes that other nodes have published are warnings. Throws if the cluster does not answer. */
export async function readRegionState(
  resource: string | undefined,
  exec: Exec,
  warningsOf: 'this node' | 'all nodes',
): Promise<RegionState> {
  const view = await readRegion(exec, resource);
  const own = await collectStatusFacts(view, exec);
  return buildRegionState(view, warningsOf === 'this node' ? own : addPeerProblemWarnings(view, own, own.node ?? ''));
}

/** Returns the status of a region, from the CIB and from PostgreSQL on this node. */
export async function readRegionStatus(view: View, exec: Exec): Promise<RegionStatus> {
  return judgeRegion(view, await collectStatusFacts(view, exec));
}
