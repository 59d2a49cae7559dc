// Reads the parts of a CIB that the static checks judge, including groups and the legacy `master` element.
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { children, readNvpairs, type Element, type Values } from '../../lib/pacemaker/cib/element.ts';
import { buildRegionView, type View } from '../../lib/pacemaker/cib/region-view.ts';
import { parseCib, readPrimitive, type Cib } from '../../lib/pacemaker/cib/sections.ts';

export type PrimitiveOperation = Values & { readonly name: string };

export type Primitive = {
  readonly id: string;
  /** The full name of the agent, such as `ocf:custom:cfpgsql` or `stonith:fence_vmware_soap`. */
  readonly agent: string;
  readonly attributes: Values;
  readonly meta: Values;
  readonly operations: readonly PrimitiveOperation[];
  /** The group of which the resource is a member. */
  readonly group: string | undefined;
};

export type CibFacts = {
  readonly view: View;
  readonly properties: Values;
  /** The resource defaults of the cluster (rsc_defaults). */
  readonly defaults: Values;
  readonly operationDefaults: Values;
  readonly primitives: readonly Primitive[];
  /** The PostgreSQL resource that is checked. */
  readonly postgres: Primitive;
  readonly cloneMeta: Values;
  /** The attributes of each constraint, and its kind as `constraint`: location, colocation or order. */
  readonly constraints: readonly Values[];
  /** False if the CIB was saved without its status section. */
  readonly hasStatus: boolean;
};

/**
 * Parses a CIB. Throws `OperationalError` if the text is not a CIB, has no nodes, or lacks the PostgreSQL resource. `now` (ms since 1970)
 * is the time at which the CIB's date rules are evaluated.
 */
export function parseCibFacts(text: string, resource: string | undefined, now = 0): CibFacts {
  const cib = parseCib(text);
  if (cib.nodes === undefined) throw new OperationalError('the CIB has no nodes');
  return buildCibFacts(cib, buildRegionView(cib, resource, now));
}

export function buildCibFacts(cib: Cib, view: View): CibFacts {
  const primitives = listPrimitives(cib.resources);
  const postgres = primitives.find(({ id }) => id === view.resource);
  if (postgres === undefined) throw new OperationalError(`the CIB has no primitive ${view.resource}`);
  return {
    view,
    primitives,
    postgres,
    hasStatus: children(cib.status, 'node_state').length > 0,
    properties: cib.properties,
    defaults: cib.resourceDefaults,
    operationDefaults: cib.operationDefaults,
    cloneMeta: readCloneMeta(cib.resources?.children.find(({ attributes }) => attributes['id'] === view.clone)),
    constraints: (cib.constraints?.children ?? []).map(readConstraint),
  };
}

/** Returns the meta attributes of a clone. The legacy element `master` counts as a promotable clone. */
function readCloneMeta(clone: Element | undefined): Values {
  const promotable = clone?.name === 'master' ? { promotable: 'true' } : {};
  return { ...promotable, ...readNvpairs(children(clone, 'meta_attributes')) };
}

function listPrimitives(owner: Element | undefined, group?: string): readonly Primitive[] {
  return (owner?.children ?? []).flatMap((element) => {
    if (element.name === 'primitive') return [readPrimitiveFacts(element, group)];
    return listPrimitives(element, element.name === 'group' ? element.attributes['id'] : group);
  });
}

function readPrimitiveFacts(element: Element, group: string | undefined): Primitive {
  const { operations, ...rest } = readPrimitive(element);
  return { ...rest, group, operations: operations.map((operation) => ({ name: '', ...operation })) };
}

/**
 * Returns the attributes of a constraint. The attributes of the constraint's `rule` element are included, because a location constraint may
 * have its score and role there.
 */
function readConstraint({ name, attributes, children: inner }: Element): Values {
  const rule = inner.find((element) => element.name === 'rule')?.attributes ?? {};
  return { ...rule, ...attributes, constraint: name.replace('rsc_', '') };
}
