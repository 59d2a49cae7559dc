// What a testbed consists of, by the options of `up`.
import { createHash } from 'node:crypto';
import { badUsage, Refusal } from './refusal.ts';
import { nodeNames, type Layout } from './layout.ts';
import { readJson } from './host/json-file.ts';
import { existsSync } from 'node:fs';
import type { Suite } from './disks/rootfs.ts';

/** `ownRoots`: the root filesystems of the nodes that have another release. */
export type Definition = Readonly<{
  suite: Suite;
  rootfs: string;
  ownRoots?: Readonly<Record<string, string>>;
  nodes: number;
  vmPrefix: string;
}>;

export function definitionOf(layout: Layout): Definition | undefined {
  return readJson(layout.definition) as Definition | undefined;
}

/** The definition of a testbed that `up` has made, and whose switch is there. */
export function mustBeUp(layout: Layout): Definition {
  const definition = definitionOf(layout);
  const up = definition && existsSync(`/run/netns/${layout.netns('switch')}`);
  if (!up) throw new Refusal(`testbed ${layout.name} is not up: scripts/testbed up --name ${layout.name}`);
  return definition;
}

export function nodesOf(layout: Layout): readonly string[] {
  return nodeNames(definitionOf(layout)?.nodes ?? 0);
}

/** Refuses a name that is no node of this testbed. */
export function mustBeNode(layout: Layout, node: string): void {
  const nodes = nodeNames(mustBeUp(layout).nodes);
  if (!nodes.includes(node)) throw badUsage(`no node ${node} in testbed ${layout.name}: it has ${nodes.join(', ')}`);
}

/** The name under which the vCenter knows a node. */
export function vmName(definition: Definition, node: string): string {
  return `${definition.vmPrefix}-${node}-vm`;
}

/** Always the same for the same name, and shaped as VMware's are. */
export function uuidOf(name: string): string {
  const hex = createHash('sha256').update(name).digest('hex');
  return `4237${hex.slice(0, 4)}-${hex.slice(4, 8)}-${hex.slice(8, 12)}-${hex.slice(12, 16)}-${hex.slice(16, 28)}`;
}
