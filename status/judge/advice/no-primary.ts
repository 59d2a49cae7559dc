// What to do while there is no primary. Pure.
import {
  findNode,
  getAttribute,
  getNodeName,
  type FailoverObjection,
  type NodeView,
  type View,
} from '../../../lib/pacemaker/cib/region-view.ts';
import { listPromotableNodes } from '../../../lib/pacemaker/standbys.ts';
import { isRecordedEligible } from '../cluster/promotion-loss.ts';
import { act, actWithLoss, type Remedy } from '../finding.ts';
import { adviseOnOperation } from './step-advice.ts';
import { adviseOnStep, type StepFacts } from './wait.ts';

/** Undefined if no standby runs and no operation is pending. */
export function findRemedyWithoutPrimary(view: View, facts: StepFacts): Remedy | undefined {
  const standbys = listPromotableNodes(view).filter(({ online, role }) => online && role === 'Unpromoted');
  const busy = view.nodes.find((node) => node.online && node.pendingOperation !== undefined);
  if (busy !== undefined) return adviseOnOperation(busy, facts);
  if (standbys.length === 0) return undefined;
  const ofPair = findStandbySiteObjection(view);
  if (ofPair !== undefined) return act(`${ofPair.says}: ${ofPair.todo}`);
  const eligible = standbys.filter((node) => isRecordedEligible(view, node));
  const candidate = eligible.find((node) => findBanObjection(view, node) === undefined);
  if (candidate === undefined) {
    const ban = findBanObjection(view, eligible[0]);
    return ban === undefined ? adviseOnOutdatedStandbys(view, standbys) : act(`${ban.says}: ${ban.todo}`);
  }
  return adviseOnStep(
    facts,
    { key: 'election', step: 'the election', limitSeconds: 60 },
    `cfha failover --to ${candidate.name}, which promotes it or names the obstacle`,
  );
}

/** Returns the constraint that forbids the promotion of a node; undefined if none does. */
export function findBanObjection(view: View, node: NodeView | undefined): FailoverObjection | undefined {
  const ban = view.bans.find(
    (one) =>
      one.avoids &&
      one.isAdvisory !== true &&
      one.node !== undefined &&
      (findNode(view, one.node) === node) !== (one.sparesNode === true),
  );
  if (node === undefined || ban === undefined) return undefined;
  const says = `the constraint ${ban.id} forbids the promotion of ${node.name}`;
  return { says, todo: `pcs constraint delete ${ban.id}` };
}

/** The return of the node with the latest data loses nothing, so it comes first. */
function adviseOnOutdatedStandbys(view: View, standbys: readonly NodeView[]): Remedy {
  const records = standbys.map((node) => `${node.name}: ${getAttribute(view, node, 'dataStatus') ?? ''}`).join(', ');
  const choices = standbys.map(({ name }) => `cfha failover --to ${name}`).join(' or ');
  const cause = `no standby is promoted automatically, because their data may be out of date (${records})`;
  const failover = `${choices} shows what would be lost, and changes nothing without --accept-loss`;
  const latest = view.nodes.find((node) => getAttribute(view, node, 'dataStatus') === 'LATEST');
  const comeback = latest && describeComeback(latest);
  return comeback === undefined
    ? actWithLoss(`${cause}. Choose a node: ${failover}`)
    : act(
        `bring back ${getNodeName(latest)}, which has all data: ${comeback}. Or, if it cannot return: ${cause}; ${failover}`,
      );
}

function describeComeback({ name, online, standby, failures }: NodeView): string | undefined {
  if (!online) return `power it on if it is off, then: pcs cluster start ${name}`;
  if (standby) return `cfha unstandby ${name}`;
  if (failures === 0) return undefined;
  return `${Number.isFinite(failures) ? '' : 'repair what keeps it from starting, then '}cfha cleanup ${name}`;
}

/**
 * Returns why this region must have no primary; undefined if Pacemaker may promote a node. Two regions can be the two
 * sites of a pair, in which one replicates from the other. Only the region that holds the Pacemaker ticket, the
 * permission to promote a node, may then have a primary.
 */
export function findStandbySiteObjection({ siteRole }: View): FailoverObjection | undefined {
  if (siteRole === undefined || siteRole === 'leading') return undefined;
  const state =
    siteRole === 'following'
      ? 'follows the other site of its pair as a standby'
      : 'waits for the Pacemaker ticket that makes it the primary site';
  return { says: `this region ${state}, so Pacemaker promotes no node`, todo: 'cfha status /etc/cfha/global.yaml' };
}
