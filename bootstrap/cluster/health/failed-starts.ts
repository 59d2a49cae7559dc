// Finds the failed starts of PostgreSQL after which a wait for a healthy region is in vain. Pure.
import { getOwn } from '../../../lib/own-property.ts';
import { findLastFailureTime, sumFailCounts } from '../../../lib/pacemaker/cib/operations.ts';
import { findValueForNode } from '../../../lib/pacemaker/node-name.ts';
import { retiredCodes } from '../../../meta/retired-codes.ts';
import { findClusterFacts, type Facts } from '../../look/facts.ts';

/** Pacemaker's next attempt may succeed after these reasons. */
const passingCodes: readonly string[] = [
  'ATTRIBUTE_NOT_WRITTEN',
  'CLONE_IMPOSSIBLE',
  'CLUSTER_UNREADABLE',
  'FOREIGN_HISTORY',
  'FORMER_PRIMARY_LOCKED',
  'RECOVERY_STALLED',
  'REJOIN_FAILED',
  'SERVER_SILENT',
];

function mayPass(exitReason: string): boolean {
  const written = /^\[([A-Z_]+)\]/.exec(exitReason)?.[1];
  // A start that has timed out has no code.
  return written === undefined || passingCodes.includes(getOwn<string>(retiredCodes.agent, written) ?? written);
}

/**
 * Describes each start that has failed since `before`, and needs a repair. The cause of an earlier failure may be
 * repaired already.
 */
export function listFailedStarts(resource: string, facts: Facts, before: Facts): readonly string[] {
  const readFailureTime = (at: Facts, node: string): number => {
    const values = findValueForNode(findClusterFacts(at)?.status.nodes, node)?.attributes.reboot ?? {};
    return sumFailCounts(values, resource) === Infinity ? (findLastFailureTime(values, resource) ?? 0) : 0;
  };
  return (findClusterFacts(facts)?.exitReasons ?? [])
    .filter(({ node }) => readFailureTime(facts, node) > readFailureTime(before, node))
    .filter(({ reason }) => !mayPass(reason))
    .map(({ node, reason }) => `PostgreSQL did not start on ${node}: ${reason}`);
}
