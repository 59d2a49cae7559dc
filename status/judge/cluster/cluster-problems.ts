// The problems of a region that follow from the state of its cluster. Pure.
import type { View } from '../../../lib/pacemaker/cib/region-view.ts';
import { quorumRemedy, type Problem } from '../../../meta/status-problems.ts';
import type { FactsOutsideCib } from '../../facts/facts.ts';
import { findOngoingChange } from './ongoing-change.ts';
import { predictReactionToResume } from './pause-end.ts';
import { findMaintenanceObjection } from './pause-text.ts';
import { findNodeProblems, findRemedyWithoutPrimary } from '../nodes/node-problems.ts';
import { adviseOnChange } from '../advice/change-advice.ts';
import { adviseOnOwnConstraint, adviseOnSilentServer } from '../advice/step-advice.ts';
import { findAwaitedRecovery } from '../nodes/recovery.ts';

export function findChangeUnderWay(view: View, facts: FactsOutsideCib): readonly Problem[] {
  const change = findOngoingChange(view, facts);
  if (change === undefined) return [];
  return [
    {
      code: 'CHANGE_UNDER_WAY',
      node: change.node,
      says: `not yet: ${change.says}`,
      todo: change.todo ?? adviseOnChange(view, facts, change),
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

/** No election starts before a fencing has ended, and the fencing has its own advice. */
function adviseWithoutPrimary(view: View, facts: FactsOutsideCib): string {
  if (findOngoingChange(view, facts)?.phase === 'fencing') return '';
  return findAwaitedRecovery(view, facts.now)?.todo ?? findRemedyWithoutPrimary(view, facts) ?? '';
}

export function findWrongPrimaryCount(view: View, facts: FactsOutsideCib): readonly Problem[] {
  const promoted = view.nodes.filter(({ role }) => role === 'Promoted').map(({ name }) => name);
  if (promoted.length === 0)
    return [
      {
        code: 'PRIMARY_MISSING',
        says: 'no: there is no primary',
        todo: adviseWithoutPrimary(view, facts),
      },
    ];
  const says = `no: several nodes are promoted: ${promoted.join(', ')}`;
  return promoted.length === 1 ? [] : [{ code: 'PRIMARIES_SEVERAL', says, todo: 'cfha explain, on each of them' }];
}

export function findProblemsOfNodes(view: View, facts: FactsOutsideCib): readonly Problem[] {
  const change = findOngoingChange(view, facts);
  return view.nodes
    .filter(({ name, online }) => online || name !== change?.node)
    .flatMap((node) => findNodeProblems(view, node, facts));
}

export function findLeftConstraints({ bans }: View, facts: FactsOutsideCib): readonly Problem[] {
  const ids = bans.filter(({ avoids }) => avoids).map(({ id }) => id);
  const says = `unsure: location constraints ban PostgreSQL from nodes: ${ids.join(', ')}`;
  const [first] = ids;
  if (first === undefined) return [];
  const foreign = ids.filter((id) => !id.startsWith('cfha-')).join(' ');
  const todo = foreign === '' ? adviseOnOwnConstraint(first, facts) : `pcs constraint delete ${foreign}`;
  return [{ code: 'CONSTRAINTS_LEFT', says, todo }];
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
    code: 'SERVER_SILENT',
    node,
    says: `no: the server on ${node} does not answer (${because})`,
    todo: adviseOnSilentServer(node),
  }));
}
