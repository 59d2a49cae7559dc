// The state of a region, as one node finds it. Status, check, the recorder and the endpoint only present this model. Pure.
import { findNode, type View } from '../../lib/pacemaker/cib/region-view.ts';
import { isConfirmation } from '../../lib/pacemaker/fencing/history.ts';
import type { RegionRecord } from '../../lib/pacemaker/status-record.ts';
import { countShortDisks, findDiskProblems, findDiskWarnings } from '../judge/servers/disks.ts';
import { readAgentParameters } from '../facts/agent-parameters.ts';
import { findBlockingFencings } from '../judge/fencing/failed-fencing.ts';
import { findFencingProblems, findFencingWarnings } from '../judge/fencing/problems.ts';
import { judgeRegion, type FactsOutsideCib } from '../judge/region-status.ts';
import { readFeedService } from '../judge/servers/feed-service.ts';
import { buildStatusJson } from './status-json.ts';

export type RegionState = Readonly<ReturnType<typeof buildRegionState>>;

export function buildRegionState(view: View, facts: FactsOutsideCib) {
  const { node = '', local: server, certificateExpiry, drift, fenceProof, now } = facts;
  return {
    name: facts.corosync?.name ?? '',
    status: buildStatusJson(view, facts, judgeRegion(view, facts)),
    parameters: readAgentParameters(view),
    /** What concerns only the node that has read the state. */
    own: {
      node,
      server,
      certificateExpiry,
      drift,
      fenceProof,
      feedService: readFeedService(findNode(view, node), facts)?.state,
      shortDisks: countShortDisks(findNode(view, node), facts),
    },
    disks: { problems: findDiskProblems(view, facts), warnings: findDiskWarnings(view, facts) },
    fencing: {
      blocking: findBlockingFencings(view, facts),
      findings: [...findFencingProblems(view, facts), ...findFencingWarnings(view, facts)],
      lastFinished: findLastFinishedFencing(facts),
    },
    switchover: findWaitingSwitchover(view),
    now,
  };
}

function findLastFinishedFencing({ fencing }: FactsOutsideCib): RegionRecord['fencing']['last'] {
  const last = fencing?.findLast((event) => event.endedMs !== undefined && !isConfirmation(event));
  return last?.endedMs === undefined ? null : { at: last.endedMs / 1000, failed: last.status === 'failed' };
}

function findWaitingSwitchover({ schedule }: View): RegionRecord['switchover'] {
  if (schedule === undefined || schedule.result !== undefined) return null;
  return { at: new Date(schedule.at).toISOString(), to: schedule.to ?? null };
}

/** Returns a fail count as a number. Pacemaker's INFINITY is one million. */
export const countFailures = (failures: number | 'INFINITY'): number => (failures === 'INFINITY' ? 1e6 : failures);
