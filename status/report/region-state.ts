// The state of a region, as one node finds it. Status, check, the recorder and the endpoint only present this model.
// Pure.
import type { View } from '../../lib/pacemaker/cib/region-view.ts';
import { isConfirmation } from '../../lib/pacemaker/fencing/history.ts';
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import type { RegionRecord } from '../../lib/pacemaker/status-record.ts';
import type { StatusFacts } from '../facts/facts.ts';
import { readAgentParameters } from '../facts/agent-parameters.ts';
import { disksTopic } from '../facts/topics/disks.ts';
import { feedServiceTopic } from '../facts/topics/feed-service.ts';
import { deriveRegion } from '../judge/region.ts';
import { readValue } from '../judge/servers/members.ts';
import { reportOnRegion } from './region-status.ts';
import { buildStatusJson } from './status-json.ts';

export type RegionState = Readonly<ReturnType<typeof buildRegionState>>;

export function buildRegionState(view: View, facts: StatusFacts) {
  const { node = '', local: server, certificateExpiry, drift, fenceProof, now } = facts;
  const region = deriveRegion(view, facts);
  const member = region.members.find(({ name }) => isSameNode(name, node));
  return {
    name: facts.corosync?.name ?? '',
    status: buildStatusJson(region, reportOnRegion(region)),
    parameters: readAgentParameters(view),
    /** What concerns only the node that has read the state. */
    own: {
      node,
      server,
      certificateExpiry,
      drift,
      fenceProof,
      feedService: readValue(region, member, feedServiceTopic)?.state,
      shortDisks: readValue(region, member, disksTopic)?.filter(({ state }) => state !== 'read-only').length,
    },
    lastFencing: findLastFinishedFencing(facts),
    switchover: findWaitingSwitchover(view),
    now,
  };
}

function findLastFinishedFencing({ fencing }: StatusFacts): RegionRecord['fencing']['last'] {
  const last = fencing?.findLast((event) => event.endedMs !== undefined && !isConfirmation(event));
  return last?.endedMs === undefined ? null : { at: last.endedMs / 1000, failed: last.status === 'failed' };
}

function findWaitingSwitchover({ schedule }: View): RegionRecord['switchover'] {
  if (schedule === undefined || schedule.result !== undefined) return null;
  return { at: new Date(schedule.at).toISOString(), to: schedule.to ?? null };
}

/** Returns a fail count as a number. Pacemaker's INFINITY is one million. */
export const countFailures = (failures: number | 'INFINITY'): number => (failures === 'INFINITY' ? 1e6 : failures);
