// Reads node attributes, and returns the steps that change them. Each write starts a process, so no step is returned
// for an attribute that already has the wanted value.
import { getOwn } from '../../lib/own-property.ts';
import { attributes, type AttributeKey } from '../../meta/attributes.ts';
import { changeNodeAttribute, type ClusterNode } from '../../lib/pacemaker/cib/state.ts';
import type { AgentCall } from '../invocation.ts';
import type { Snapshot } from '../snapshot.ts';
import type { Step } from '../steps.ts';

export function findNode(snapshot: Snapshot, name: string): ClusterNode | undefined {
  return getOwn(snapshot.cluster?.nodes, name);
}

const attributeNamesByResource = new Map<string, Readonly<Record<AttributeKey, string>>>();

/**
 * Returns the names of a resource's node attributes. The names are cached, because every rule needs them many times.
 */
function getAttributeNames(resource: string): Readonly<Record<AttributeKey, string>> {
  const before = attributeNamesByResource.get(resource);
  if (before !== undefined) return before;
  const entries = Object.entries(attributes).map(([key, { name }]) => [key, name(resource)] as const);
  const names = Object.fromEntries(entries) as Record<AttributeKey, string>;
  attributeNamesByResource.set(resource, names);
  return names;
}

/** Returns the value of a node attribute in the CIB; undefined if it has none, or if the CIB could not be read. */
export function readAttribute(
  snapshot: Snapshot,
  call: AgentCall,
  at: { node: string; key: AttributeKey },
): string | undefined {
  return getOwn(
    findNode(snapshot, at.node)?.attributes[attributes[at.key].lifetime],
    getAttributeNames(call.resource)[at.key],
  );
}

type AttributeChange = {
  readonly node: string;
  readonly key: AttributeKey;
  readonly value: string | undefined;
  readonly must?: true;
};

/**
 * Returns the step that writes a node attribute; none if the attribute already has that value. If the CIB could not be
 * read, the step is always returned.
 */
export function setAttribute(snapshot: Snapshot, call: AgentCall, wanted: AttributeChange): readonly Step[] {
  const known = snapshot.cluster !== undefined;
  return known && readAttribute(snapshot, call, wanted) === wanted.value ? [] : [{ do: 'set attribute', ...wanted }];
}

export function setOwnAttribute(
  snapshot: Snapshot,
  call: AgentCall,
  wanted: Omit<AttributeChange, 'node'>,
): readonly Step[] {
  return setAttribute(snapshot, call, { node: call.node, ...wanted });
}

/**
 * Returns the snapshot as it will be after an attribute is written, so that later decisions from the same snapshot see
 * the new value.
 */
export function applyAttributeChange(
  snapshot: Snapshot,
  call: AgentCall,
  { node, key, value }: AttributeChange,
): Snapshot {
  const found = findNode(snapshot, node);
  if (snapshot.cluster === undefined || found === undefined) return snapshot;
  const changed = changeNodeAttribute(found, {
    lifetime: attributes[key].lifetime,
    name: getAttributeNames(call.resource)[key],
    value,
  });
  return { ...snapshot, cluster: { ...snapshot.cluster, nodes: { ...snapshot.cluster.nodes, [node]: changed } } };
}
