// Reads the parts of a CIB's configuration that cfha writes: resources, constraints, properties and defaults. state.ts
// reads the state of the nodes from the same document.
import { OperationalError } from '../../host/processes/exec.ts';
import { normalizePropertyNames, normalizeRoleNames } from '../dialect.ts';
import { listConstraints } from '../layout/constraints.ts';
import { listResources, type Containers, type PlacedResource } from '../layout/resources.ts';
import { child, children, getElementId, type Values } from './element.ts';
import { parseCib } from './sections.ts';
import { streamsFromOtherSite } from './site-role.ts';
import { parseScore } from './values.ts';
import { readFenceSetup, type FenceSetup } from '../fencing/setup.ts';
import { parseNodeChangeId } from '../node-change.ts';
import { readMaintenance } from './pause.ts';

export type ConfiguredOperation = { readonly name: string; readonly interval: string } & Values;

export type ConfiguredResource = Containers & {
  /** The name of the agent, such as `stonith:fence_vmware_soap` or `ocf:heartbeat:IPaddr2`. */
  readonly agent: string;
  readonly attributes: Values;
  readonly meta: Values;
  readonly operations: readonly ConfiguredOperation[];
};

export type Configuration = {
  readonly resources: Readonly<Record<string, ConfiguredResource | undefined>>;
  /** The clones by their id. `of`: the id of the resource that is cloned. `meta`: the clone's meta attributes. */
  readonly clones: Readonly<Record<string, { readonly of: string; readonly meta: Values } | undefined>>;
  /** The entries of `listConstraints`, with the present names of roles, and with the `kind` of each order. */
  readonly constraints: readonly Values[];
  readonly constraintIds?: readonly string[];
  /** The fencing levels of the nodes. `devices`: the ids of the fence devices, separated by commas. */
  readonly levels: readonly { readonly target: string; readonly index: string; readonly devices: string }[];
  readonly fenceSetup?: FenceSetup;
  /** By their names before Pacemaker 3.0.2. `propertyNames`: as the CIB has them. */
  readonly properties: Values;
  readonly propertyNames?: readonly string[];
  /** The end of the last pause, in ms since 1970. */
  readonly pausedUntilMs?: number | undefined;
  readonly resourceDefaults: Values;
  /**
   * Set if this cluster is the standby in a pair of sites. The resource's parameters then include the overrides that
   * make the nodes stream from the other site (`setUpstreamArgv`).
   */
  readonly followsSite?: true;
  /** The nodes that `cfha bootstrap` has started to add or remove; undefined if there are none. */
  readonly changingNodes?: readonly string[];
};

export const emptyConfiguration: Configuration = {
  resources: {},
  clones: {},
  constraints: [],
  levels: [],
  properties: {},
  resourceDefaults: {},
};

/** Returns the configuration of a CIB. Throws `OperationalError` if the text is not a CIB, or has no configuration. */
export function parseCibConfiguration(xml: string): Configuration {
  const cib = parseCib(xml);
  const { configuration, resources, constraints, properties, resourceDefaults } = cib;
  if (configuration === undefined) throw new OperationalError('the CIB has no configuration');
  const primitives = listResources(cib);
  const changingNodes = children(constraints, 'rsc_location').flatMap(
    (one) => parseNodeChangeId(getElementId(one)) ?? [],
  );
  return {
    resources: Object.fromEntries(primitives.map((one) => [one.id, toConfiguredResource(one)])),
    clones: Object.fromEntries(
      primitives.flatMap(({ id, clone }) => (clone ? [[clone.id, { of: id, meta: clone.meta }]] : [])),
    ),
    constraints: listConstraints(cib).map((one) =>
      normalizeRoleNames(one['constraint'] === 'order' ? normalizeOrderKind(one) : one),
    ),
    constraintIds: (constraints?.children ?? []).map(getElementId),
    levels: children(child(configuration, 'fencing-topology'), 'fencing-level').map(({ attributes }) => {
      const { target = '', index = '', devices = '' } = attributes;
      return { target, index, devices };
    }),
    // Without the time, a ban with an end counts even after that end.
    fenceSetup: readFenceSetup(cib, 0),
    properties: normalizePropertyNames(properties),
    propertyNames: Object.keys(properties),
    pausedUntilMs: readMaintenance(cib.options, 0).pause?.until,
    resourceDefaults,
    ...(streamsFromOtherSite(resources) ? { followsSite: true } : {}),
    ...(changingNodes.length > 0 ? { changingNodes } : {}),
  };
}

/**
 * Replaces the score of an order constraint by an explicit `kind`. Without a kind, a score of 0 means Optional, and
 * anything else Mandatory (pcmk_sched_ordering.c, get_ordering_type).
 */
function normalizeOrderKind({ score, kind, ...rest }: Values): Values {
  return { ...rest, kind: kind ?? (score !== undefined && parseScore(score) === 0 ? 'Optional' : 'Mandatory') };
}

function toConfiguredResource({ id: _, operations, ...rest }: PlacedResource): ConfiguredResource {
  return {
    ...rest,
    operations: operations.map((operation) => ({ name: '', interval: '0s', ...normalizeRoleNames(operation) })),
  };
}

export type NamedResource = { readonly id: string } & ConfiguredResource;

export function listNamedResources({ resources }: Configuration): readonly NamedResource[] {
  return Object.entries(resources).flatMap(([id, one]) => (one === undefined ? [] : { id, ...one }));
}
