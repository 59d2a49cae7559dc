// What the commands that move the primary say about the slots of consumers, which the agent carries. Pure.
import {
  findPrimaryNode,
  getAttribute,
  getNodeName,
  listConsumerSlots,
  listLostSlots,
  listSynchronisedSlots,
  type NodeView,
  type View,
} from '../../../lib/pacemaker/cib/region-view.ts';
import { isTrue } from '../../../lib/pacemaker/cib/values.ts';
import { formatSlotNames, type ConsumerSlot } from '../../../meta/consumer-slots.ts';
import { parseWalSources, unsentWalPort } from '../../../meta/wal/unsent.ts';
import { buildRefusal, type Refusal } from '../region-command.ts';

export function listUnsynchronisedSlots(view: View, standby: NodeView): readonly ConsumerSlot[] {
  const synchronised = listSynchronisedSlots(view, standby);
  return listConsumerSlots(view).filter(({ name }) => !synchronised.includes(name));
}

/** PostgreSQL loads the copy of a logical slot only at its start. */
export function restartsForSlots(view: View, standby: NodeView): boolean {
  return listUnsynchronisedSlots(view, standby).some(({ isLogical }) => isLogical);
}

/** Only with these parameters does a demoted primary record the end of its WAL. */
export function recordsHandover({ parameters }: View): boolean {
  return parameters['demote_to'] === 'standby' && !isTrue(parameters['restart_on_promote']);
}

type Obstacle = Readonly<{ says: string; todo: string }>;

function findCarryObstacle(view: View, standby: NodeView): Obstacle | undefined {
  if (!recordsHandover(view))
    return {
      says: 'the agent records no end of WAL at a demotion',
      todo: 'set demote_to=standby and restart_on_promote=false',
    };
  const primary = getNodeName(findPrimaryNode(view));
  if (parseWalSources(getAttribute(view, standby, 'walSources')).includes(primary.toLowerCase())) return undefined;
  return {
    says: `it cannot fetch files from ${primary}`,
    todo: `run cfha-watcher on both nodes, open the TCP port ${unsentWalPort} between them, and leave fetch_unsent_wal out of turn_off`,
  };
}

/** Returns a refusal if one of the standbys that may be promoted would lack a slot. */
export function refuseSlotLoss(view: View, candidates: readonly NodeView[]): Refusal | undefined {
  for (const standby of candidates) {
    const slots = listUnsynchronisedSlots(view, standby);
    const obstacle = slots.length === 0 ? undefined : findCarryObstacle(view, standby);
    if (obstacle === undefined) continue;
    return buildRefusal(
      `consumers would miss changes: ${standby.name} cannot get the replication slots ${formatSlotNames(slots)}, because ${obstacle.says}`,
      `${obstacle.todo}; or drop a slot that has no consumer; or give these slots up: cfha switchover --force`,
    );
  }
  return undefined;
}

/** Returns the line of a plan about the slots; none without slots. */
export function describeSlotCarry(view: View, candidates: readonly NodeView[]): readonly string[] {
  const slots = listConsumerSlots(view);
  if (slots.length === 0) return [];
  const left = candidates.flatMap((one) => (findCarryObstacle(view, one) ? listUnsynchronisedSlots(view, one) : []));
  if (left.length > 0)
    return [`the replication slots ${formatSlotNames(left)} stay behind: their consumers miss changes`];
  const restart = candidates.some((one) => restartsForSlots(view, one)) ? ', which restarts once to load them' : '';
  return [`the replication slots ${formatSlotNames(slots)} move to the new primary${restart}`];
}

/** Returns the slots of the former primary that the new one lacks. A consumer may have created such a slot again. */
export function listSlotsLeftBehind(view: View, before: View): readonly ConsumerSlot[] {
  const known = listLostSlots(before).map(({ name }) => name);
  return listLostSlots(view).filter(({ name }) => !known.includes(name));
}

/** Returns the line about the slots after a change of the primary; none without slots. */
export function describeSlotResult(view: View, before: View): readonly string[] {
  const lost = listSlotsLeftBehind(view, before);
  if (lost.length > 0)
    return [`the consumers of the replication slots ${formatSlotNames(lost)} miss changes: see cfha status`];
  const slots = listConsumerSlots(view);
  return slots.length === 0 ? [] : [`the new primary has the replication slots ${formatSlotNames(slots)}`];
}
