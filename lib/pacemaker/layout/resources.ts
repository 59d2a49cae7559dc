// Reads the resources of a CIB, wherever they are: alone, in a group, in a clone, or in the former element `master`.
// Pure.
import { children, getElementId, readNvpairs, type Element, type Values } from '../cib/element.ts';
import { readPrimitive, type Cib, type Primitive } from '../cib/sections.ts';

/** What contains a resource. */
export type Containers = {
  readonly group?: string | undefined;
  readonly groupMeta?: Values | undefined;
  readonly clone?: { readonly id: string; readonly meta: Values } | undefined;
};

export type PlacedResource = Primitive & Containers;

const readBefore = new WeakMap<Cib, readonly PlacedResource[]>();

/** Returns every primitive, in the order of the document. */
export function listResources(cib: Cib): readonly PlacedResource[] {
  const found = readBefore.get(cib) ?? listMembers(cib.resources, {});
  readBefore.set(cib, found);
  return found;
}

function listMembers(owner: Element | undefined, around: Containers): readonly PlacedResource[] {
  return (owner?.children ?? []).flatMap((one) =>
    one.name === 'primitive'
      ? { ...readPrimitive(one), ...around }
      : listMembers(one, { ...around, ...readContainer(one) }),
  );
}

function readContainer(element: Element): Containers {
  const id = getElementId(element);
  const meta = readNvpairs(children(element, 'meta_attributes'));
  if (element.name === 'group') return { group: id, groupMeta: meta };
  if (element.name === 'master') return { clone: { id, meta: { promotable: 'true', ...addPresentNames(meta) } } };
  return element.name === 'clone' ? { clone: { id, meta: addPresentNames(meta) } } : {};
}

/** Pacemaker reads `master-max` and `master-node-max` where `promoted-max` and `promoted-node-max` are not set. */
function addPresentNames(meta: Values): Values {
  const renamed = Object.entries(meta).map(([name, value]) => [name.replace(/^master-/, 'promoted-'), value] as const);
  return { ...Object.fromEntries(renamed), ...meta };
}

/** Returns the meta attributes in force, with those that the resource inherits. */
export function readEffectiveMeta(
  { meta, groupMeta, clone }: Containers & { readonly meta: Values },
  defaults: Values,
): Values {
  return { ...defaults, ...clone?.meta, ...groupMeta, ...meta };
}

/** Returns the ids by which a constraint can name a resource, from its own to that of its outermost container. */
export function listConstraintTargetIds({ id, group, clone }: Containers & { readonly id: string }): readonly string[] {
  return [id, group, clone?.id].filter((one) => one !== undefined);
}
