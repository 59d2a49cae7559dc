// Reads the parts of a CIB that the conditions of the configuration judge.
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { children, type Values } from '../../lib/pacemaker/cib/element.ts';
import { buildRegionView, type View } from '../../lib/pacemaker/cib/region-view.ts';
import { parseCib, type Cib } from '../../lib/pacemaker/cib/sections.ts';
import { listConstraints } from '../../lib/pacemaker/layout/constraints.ts';
import { listResources, type PlacedResource } from '../../lib/pacemaker/layout/resources.ts';

export type PrimitiveOperation = Values & { readonly name: string };

export type Primitive = Omit<PlacedResource, 'operations'> & { readonly operations: readonly PrimitiveOperation[] };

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
 * Parses a CIB. Throws `OperationalError` if the text is not a CIB, has no nodes, or lacks the PostgreSQL resource.
 * `now` (ms since 1970) is the time at which the CIB's date rules are evaluated.
 */
export function parseCibFacts(text: string, resource: string | undefined, now = 0): CibFacts {
  const cib = parseCib(text);
  if (cib.nodes === undefined) throw new OperationalError('the CIB has no nodes');
  return buildCibFacts(cib, buildRegionView(cib, resource, now));
}

export function buildCibFacts(cib: Cib, view: View): CibFacts {
  const primitives = listResources(cib).map(nameOperations);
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
    cloneMeta: postgres.clone?.meta ?? {},
    constraints: listConstraints(cib),
  };
}

function nameOperations({ operations, ...rest }: PlacedResource): Primitive {
  return { ...rest, operations: operations.map((operation) => ({ name: '', ...operation })) };
}
