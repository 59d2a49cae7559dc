// The virtual machines that the vCenter shows: one per node.
import { definitionOf, nodesOf, uuidOf, vmName } from '../definition.ts';
import { nodeNumber, type Layout } from '../layout.ts';
import { isOn } from '../node.ts';
import { isSuspended } from './suspension.ts';

export type Power = 'on' | 'off' | 'suspended';
export type Machine = Readonly<{ id: string; name: string; uuid: string; path: string; node: string; power: Power }>;

/** All machines, with the power they have now. */
export function machinesOf(layout: Layout): readonly Machine[] {
  const definition = definitionOf(layout);
  if (!definition) return [];
  return nodesOf(layout).map((node) => {
    const name = vmName(definition, node);
    return {
      id: `vm-${100 + nodeNumber(node)}`,
      name,
      uuid: uuidOf(name),
      path: `/${definition.vmPrefix}/vm/${name}`,
      node,
      power: isSuspended(layout, node) ? 'suspended' : isOn(layout, node) ? 'on' : 'off',
    };
  });
}
