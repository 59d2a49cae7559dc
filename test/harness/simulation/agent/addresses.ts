// What the agent sees and changes of the virtual IP. These steps take no time.
import type { AgentCall } from '../../../../agent/invocation.ts';
import { needsDueAddresses } from '../../../../agent/rules/addresses.ts';
import type { AddressFacts, Snapshot } from '../../../../agent/snapshot.ts';
import type { Step } from '../../../../agent/steps.ts';
import { isUnclean } from '../cluster/fencing.ts';
import { isQuorate, membersOf } from '../cluster/membership.ts';
import { admitClients, rules } from '../invariants.ts';
import { broken, later, tell, type Node, type World } from '../world.ts';

const address = '192.0.2.1';

export function describeAddresses({ vip, isClosed = false, earlyUntil }: Node): AddressFacts {
  return { held: vip ? [address] : [], isClosed, early: vip && earlyUntil !== undefined ? [early] : [] };
}

const early = { address, device: 'eth0' };

/** True if Pacemaker has started the address there. */
export const runsAddress = ({ vip, earlyUntil }: Node): boolean => vip && earlyUntil === undefined;

/** The node judges by its own view of the membership, which may be outdated. */
export function withDueAddress(snapshot: Snapshot, { world, node, action, call }: Asking): Snapshot {
  if (!needsDueAddresses(action, { snapshot, call }) || !isQuorate(world, node)) return snapshot;
  const mayRun = membersOf(world, node).some(runsAddress) || world.nodes.some((other) => isUnclean(node, other));
  return mayRun ? snapshot : { ...snapshot, addresses: { ...describeAddresses(node), due: [early] } };
}

type Asking = Readonly<{ world: World; node: Node; action: string; call: AgentCall }>;

function addEarly(world: World, node: Node): void {
  const until = world.now + 5000;
  Object.assign(node, { vip: true, earlyUntil: until });
  if (!node.server.recovery) admitClients(world, node);
  later(world, 5000, () => {
    if (node.earlyUntil === until) removeEarly(node);
  });
}

function removeEarly(node: Node): void {
  Object.assign(node, { vip: runsAddress(node), earlyUntil: undefined });
}

/** Returns false for a step of another kind. */
export function changeAddress(world: World, node: Node, step: Step): boolean {
  switch (step.do) {
    case 'close addresses':
    case 'open addresses':
      node.isClosed = step.do === 'close addresses';
      break;
    case 'add early address':
      addEarly(world, node);
      break;
    case 'remove early address':
      removeEarly(node);
      break;
    default:
      return false;
  }
  tell(world, node.name, step.do);
  return true;
}

/** A promotion that outlasts its action has the address on purpose. */
export function checkStandbyStart(world: World, { name, vip, isClosed, files }: Node): void {
  if (vip && isClosed !== true && files.standbySignal && !files.lock) broken(world, rules.readOnly, `on ${name}`);
}

export function checkOpen(world: World, { name, isClosed }: Node): void {
  if (isClosed === true) broken(world, rules.closed, `on ${name}`);
}
