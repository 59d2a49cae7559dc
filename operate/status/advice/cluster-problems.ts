// The problems of a region that follow from the state of its cluster. Pure.
import { findPrimaryNode, type View } from '../../../lib/pacemaker/cib/region-view.ts';
import { quorumRemedy, type Problem } from '../../../meta/status-problems.ts';
import type { FactsOutsideCib } from '../facts.ts';
import { findOngoingChange, type OngoingChange } from '../ongoing-change.ts';
import { predictReactionToResume } from '../pause-end.ts';
import { findMaintenanceObjection } from '../pause-text.ts';
import { findNodeProblems, findRemedyWithoutPrimary } from '../remedies.ts';

export function findChangeUnderWay(view: View, facts: FactsOutsideCib): readonly Problem[] {
  const change = findOngoingChange(view, facts);
  if (change === undefined) return [];
  return [
    {
      code: 'CHANGE_UNDER_WAY',
      node: change.node,
      says: `not yet: ${change.says}`,
      todo: findWaitAdvice(view, change),
    },
  ];
}

export function findLostQuorum({ quorate }: View): readonly Problem[] {
  return quorate
    ? []
    : [{ code: 'QUORUM_LOST', says: 'no: this partition of the cluster has no quorum', todo: quorumRemedy }];
}

export function findMaintenance(view: View): readonly Problem[] {
  const objection = findMaintenanceObjection(view);
  if (objection === undefined) return [];
  return [{ code: 'MAINTENANCE', says: `no: ${objection.says}, and failures are ignored`, todo: objection.todo }];
}

export function findWrongPrimaryCount(view: View): readonly Problem[] {
  const promoted = view.nodes.filter(({ role }) => role === 'Promoted').map(({ name }) => name);
  if (promoted.length === 0)
    return [{ code: 'PRIMARY_MISSING', says: 'no: there is no primary', todo: findRemedyWithoutPrimary(view) ?? '' }];
  const says = `no: several nodes are promoted: ${promoted.join(', ')}`;
  return promoted.length === 1 ? [] : [{ code: 'PRIMARIES_SEVERAL', says, todo: 'cfha explain, on each of them' }];
}

export function findProblemsOfNodes(view: View, facts: FactsOutsideCib): readonly Problem[] {
  const change = findOngoingChange(view, facts);
  return view.nodes
    .filter(({ name, online }) => online || name !== change?.node)
    .flatMap((node) => findNodeProblems(view, node, facts.now));
}

export function findLeftConstraints({ bans }: View): readonly Problem[] {
  const ids = bans.filter(({ avoids }) => avoids).map(({ id }) => id);
  const says = `unsure: location constraints ban PostgreSQL from nodes: ${ids.join(', ')}`;
  return ids.length === 0 ? [] : [{ code: 'CONSTRAINTS_LEFT', says, todo: `pcs constraint delete ${ids.join(' ')}` }];
}

/** Returns what to do during a failover or switchover: usually to wait. */
function findWaitAdvice(view: View, { phase }: OngoingChange): string {
  const isElection = phase === 'election' || phase === 'promotion';
  const advice = isElection && findPrimaryNode(view) === undefined ? findRemedyWithoutPrimary(view) : undefined;
  return advice ?? 'wait: no action is needed';
}

/** Returns a problem if an administrator has promoted a server during a pause. Pacemaker will stop that server when the pause ends. */
export function findManualPromotion(view: View, { servers }: FactsOutsideCib): readonly Problem[] {
  const changes = view.pause && servers && predictReactionToResume(view, servers);
  return changes !== undefined && 'refused' in changes
    ? [{ code: 'PROMOTED_BY_HAND', says: `no: ${changes.refused}`, todo: changes.todo }]
    : [];
}

/**
 * Returns a problem for each server that does not answer although Pacemaker lists it as running. If that server is the primary, the status
 * line `Writable` reports it too.
 */
export function findUnresponsiveServers(_: View, { silent = {} }: FactsOutsideCib): readonly Problem[] {
  return Object.entries(silent).map(([node, because]) => ({
    ...{ code: 'SERVER_SILENT', node },
    says: `no: the server on ${node} does not answer (${because})`,
    todo: `wait for the next monitor; if nothing changes: cfha explain, on ${node}`,
  }));
}
