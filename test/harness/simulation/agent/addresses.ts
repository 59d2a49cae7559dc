// What the agent sees and changes of the virtual IP. These steps take no time.
import type { AddressFacts } from '../../../../agent/snapshot.ts';
import type { Step } from '../../../../agent/steps.ts';
import { rules } from '../invariants.ts';
import { broken, tell, type Node, type World } from '../world.ts';

const address = '192.0.2.1';

export function describeAddresses({ vip, isClosed = false }: Node): AddressFacts {
  return { held: vip ? [address] : [], isClosed };
}

/** Returns false for a step of another kind. */
export function changeAddress(world: World, node: Node, step: Step): boolean {
  switch (step.do) {
    case 'close addresses':
    case 'open addresses':
      node.isClosed = step.do === 'close addresses';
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
