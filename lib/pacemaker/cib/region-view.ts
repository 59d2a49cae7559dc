// Reads the state of a region for the administrator's commands, from one CIB and for one PostgreSQL resource. The
// functions do no I/O.
import { listConstraints } from '../layout/constraints.ts';
import { listResources, readEffectiveMeta } from '../layout/resources.ts';
import { isSameNode } from '../node-name.ts';
import { findReadersVip, type ReadersVip } from '../placement/readers-vip.ts';
import { buildReaderConstraintId, isReader, type Reader } from '../node-roles.ts';
import { attributes, type AttributeKey } from '../../../meta/attributes.ts';
import { parseConsumerSlots, type ConsumerSlot } from '../../../meta/consumer-slots.ts';
import { asyncmonFailureExplanation } from '../../../meta/watcher.ts';
import { OperationalError, type Result } from '../../host/processes/exec.ts';
import { getOwn } from '../../own-property.ts';
import { children, getElementId, type Element, type Values } from './element.ts';
import { listDormantConstraintIds, listLocationConstraints, type Constraint } from './location-constraints.ts';
import {
  sumFailCounts,
  hasFailed,
  hasHardFailure,
  listHistoryEntries,
  isMonitored,
  isResourceRunning,
  findLastExitReason,
  findLastFailureTime,
  listOperations,
  findPendingOperation,
  findLeftFailure,
  type LeftFailure,
} from './operations.ts';
import { readMaintenance, type Pause } from './pause.ts';
import { readSchedule, type ScheduledSwitchover } from './schedule.ts';
import { readSiteRole, type SiteRole } from './site-role.ts';
import { findRegionVips, getVipAddress, type VirtualIp } from '../layout/region-vips.ts';
import { parseCibadminOutput, readPrimitive, type Cib, type Primitive } from './sections.ts';
import { buildCluster, type ClusterNode } from './state.ts';
import { isTrue, nameClusterOption } from './values.ts';
import { isPostgresAgent } from '../../../meta/agent-names.ts';
import { hasWatchdogLevels } from '../fencing/levels.ts';
import { readFenceSetup, type FenceSetup } from '../fencing/setup.ts';
import { readDeviceState, type DeviceState } from '../fencing/device-state.ts';

export type NodeView = {
  readonly name: string;
  readonly online: boolean;
  /** The node's id in Corosync, which is its id in the CIB. */
  readonly corosyncId?: string;
  /** True if the node has left the cluster without a shutdown, and Pacemaker has not fenced it yet. */
  readonly lost?: boolean;
  /** True if the node has been absent since the cluster started, and Pacemaker has not fenced it yet. */
  readonly unseen?: boolean;
  /** True in Pacemaker's standby mode, in which a node runs no resources. */
  readonly standby: boolean;
  readonly role: 'Promoted' | 'Unpromoted' | undefined;
  /** Set if the node is never promoted and never synchronous. */
  readonly reader?: Reader | undefined;
  readonly attributes: Values;
  /**
   * The fail count of the resource on the node. Pacemaker's INFINITY becomes Infinity. Pacemaker counts no failed
   * probe, so a probe that needs a repair counts Infinity here, like a failed start.
   */
  readonly failures: number;
  /**
   * Set if Pacemaker keeps the resource off the node because of a failure that needs a repair, such as a missing
   * program.
   */
  readonly needsRepair?: true;
  /** Set if the node is online, and has the record of a failed start without a fail count. */
  readonly leftFailure?: LeftFailure | undefined;
  /** The exit reason of the last failed operation. */
  readonly reason: string | undefined;
  /** True if the last finished operation failed. */
  readonly failing: boolean;
  /**
   * The time of the last failure in seconds since 1970; undefined if there was none, or if its record has been deleted.
   */
  readonly failedAt: number | undefined;
  /** The operation that Pacemaker waits for: start, promote, demote or stop. */
  readonly pendingOperation: string | undefined;
  /** True if a recurring monitor runs on the node. In maintenance mode none runs. */
  readonly monitored: boolean;
  /** True if Pacemaker has results of the resource on the node. A fencing erases them; an orderly stop does not. */
  readonly hasHistory?: boolean;
};

/** A reason against a failover or promotion (`says`), and its remedy (`todo`). */
export type FailoverObjection = { readonly says: string; readonly todo: string };

/** The state of a region, as one CIB shows it for one PostgreSQL resource. */
export type View = {
  readonly resource: string;
  /** The id of the resource's clone; the id of the resource itself if it is not cloned. */
  readonly clone: string;
  readonly parameters: Values;
  /**
   * The effective meta attributes. The resource's values override the clone's values, and these override the resource
   * defaults.
   */
  readonly meta: Values;
  readonly nodes: readonly NodeView[];
  /** The CIB's `crm_feature_set`, which shows the release of Pacemaker that schedules the resources. */
  readonly featureSet?: string | undefined;
  readonly quorate: boolean;
  readonly maintenance: boolean;
  /** The present `cfha pause`: maintenance mode with an end time. */
  readonly pause?: Pause;
  /**
   * The full name of the configured resource agent, if it has replaced another agent and Pacemaker has not probed every
   * online node with it yet. The operation history then still names the former agent, and Pacemaker would restart
   * PostgreSQL because of the difference.
   */
  readonly unprobedAgent?: string | undefined;
  /** The region's role in a pair of sites; undefined if the region belongs to no pair. */
  readonly siteRole?: SiteRole | undefined;
  /** The last scheduled switchover. */
  readonly schedule?: ScheduledSwitchover | undefined;
  /** The ids of the nvpairs that set `maintenance-mode` without an end time. */
  readonly permanentMaintenance: readonly string[];
  /** True if fencing is enabled. */
  readonly stonith: boolean;
  /** The name of that option in this CIB. */
  readonly stonithOption?: string;
  /** Set if the nodes fence by their watchdogs (diskless sbd), and so need no device. */
  readonly watchdogFencing?: true;
  readonly devices: readonly DeviceState[];
  readonly fenceSetup: FenceSetup;
  /** The virtual IP for clients, and the node that has it. */
  readonly vip: (VirtualIp & { readonly on: string | undefined }) | undefined;
  readonly readersVip?: ReadersVip | undefined;
  /**
   * The location constraints on the resource's clone, for any role. Preferences are included, and dormant ones and
   * those of readers are not.
   */
  readonly bans: readonly Constraint[];
};

/**
 * Returns the state of a region from the output of `cibadmin --query`. Throws `OperationalError` if the text is not a
 * complete CIB, or has no such resource. `now`: the time in ms since 1970; without `now`, even an expired `cfha pause`
 * counts as active.
 */
export function parseRegionView(result: Result, resource: string | undefined, now = 0): View {
  return buildRegionView(parseCibadminOutput(result), resource, now);
}

/**
 * Returns the state of a region for a PostgreSQL resource. `wanted` may be undefined if the cluster has only one
 * PostgreSQL resource. Throws `OperationalError` if there is no such resource.
 */
export function buildRegionView(cib: Cib, wanted: string | undefined, now = 0): View {
  const { resources, constraints, options, resourceDefaults, status } = cib;
  const primitives = listResources(cib);
  const postgres = primitives.filter(({ agent }) => isPostgresAgent(agent));
  const candidates = postgres.filter(({ id }) => wanted === undefined || id === wanted);
  const [own] = candidates;
  if (own === undefined || candidates.length > 1) throw new OperationalError(describeMissingResource(wanted, postgres));
  const { id: resource, attributes: parameters } = own;
  const cloneId = own.clone?.id ?? resource;
  const cluster = buildCluster(cib, resource);
  const states = children(status, 'node_state');
  const nodes = Object.values(cluster.nodes).map((node) => buildNodeView(node, states, resource));
  const ofReaders = nodes.filter(isReader).map(({ name }) => buildReaderConstraintId(cloneId, name));
  const harmless = [...ofReaders, ...listDormantConstraintIds(constraints, cloneId, nodes)];
  const vip = findRegionVips(own, primitives, listConstraints(cib)).clients;
  return {
    resource,
    clone: cloneId,
    parameters,
    meta: readEffectiveMeta(own, resourceDefaults),
    nodes,
    featureSet: cib.attributes['crm_feature_set'],
    quorate: cluster.quorate,
    ...readEffectiveMaintenance(options, nodes, now),
    unprobedAgent: findUnprobedAgent(states, own),
    siteRole: readSiteRole(cib),
    schedule: readSchedule(options),
    stonith: cluster.fencing,
    stonithOption: nameClusterOption(cib.properties, 'stonith-enabled'),
    ...readFencing(cib, nodes, now),
    vip: vip && locateVip(vip, states),
    readersVip: findReadersVip(resources, states),
    bans: listLocationConstraints(constraints, cloneId, now).filter(({ id }) => !harmless.includes(id)),
  };
}

/** The most by which another node's clock is assumed to be behind this node's clock: one hour. */
const maxClockSkewMs = 3_600_000;

/**
 * Returns the state of maintenance mode. Pacemaker may evaluate the end time of `cfha pause` on another node, whose
 * clock can be behind this node's clock. Pacemaker runs no monitors in maintenance mode. So if no monitor runs, a pause
 * that has expired by this node's clock still counts as active, for at most one hour.
 */
function readEffectiveMaintenance(
  options: Element | undefined,
  nodes: readonly NodeView[],
  now: number,
): Pick<View, 'maintenance' | 'pause' | 'permanentMaintenance'> {
  const running = nodes.filter(({ online, role }) => online && role !== undefined);
  const isUnmonitored = running.length > 0 && running.every(({ monitored }) => !monitored);
  const former = readMaintenance(options, now - maxClockSkewMs);
  const { permanent, ...rest } = isUnmonitored && former.pause ? former : readMaintenance(options, now);
  return { ...rest, permanentMaintenance: permanent };
}

/**
 * Returns the resource's configured agent if the operation history of an online node still names another agent;
 * otherwise undefined.
 */
function findUnprobedAgent(states: readonly Element[], { id, agent }: Primitive): string | undefined {
  const online = states.filter(({ attributes: { join } }) => join === 'member');
  const recorded = online.flatMap((state) => listHistoryEntries(state, id).map(readPrimitive));
  return recorded.some((entry) => entry.agent !== '' && entry.agent !== agent) ? agent : undefined;
}

function locateVip(vip: Primitive, states: readonly Element[]): View['vip'] {
  const on = states.find((state) => isResourceRunning(state, vip.id))?.attributes['uname'];
  return { id: vip.id, address: getVipAddress(vip), on };
}

function describeMissingResource(wanted: string | undefined, postgres: readonly Primitive[]): string {
  const problem = wanted === undefined ? 'name the PostgreSQL resource' : `"${wanted}" is not a PostgreSQL resource`;
  return `${problem} (the cluster has: ${postgres.map(({ id }) => id).join(', ') || 'none'})`;
}

function buildNodeView(node: ClusterNode, states: readonly Element[], resource: string): NodeView {
  const { name, online, role, attributes: of } = node;
  const state = states.find((one) => isSameNode(one.attributes['uname'] ?? '', name));
  const all = { ...of.forever, ...of.reboot };
  const reason = findLastExitReason(state, resource);
  return {
    name,
    online,
    role,
    reader: node.reader,
    attributes: all,
    ...(state === undefined ? {} : { corosyncId: getElementId(state) }),
    ...(online ? {} : { member: { lost: true }, unknown: { unseen: true }, down: {} }[node.expected ?? 'unknown']),
    standby: isTrue(all['standby']),
    ...assessFailures(sumFailCounts(of.reboot, resource), hasHardFailure(state, resource)),
    leftFailure: online ? findLeftFailure(state, resource) : undefined,
    reason: reason === 'Simulated failure' ? asyncmonFailureExplanation : reason,
    failing: hasFailed(state, resource, ['0', '7', '8']),
    failedAt: findLastFailureTime(of.reboot, resource),
    pendingOperation: findPendingOperation(state, resource),
    hasHistory: listOperations(state, resource).length > 0,
    monitored: isMonitored(listOperations(state, resource)),
  };
}

function assessFailures(count: number, needsRepair: boolean): Pick<NodeView, 'failures' | 'needsRepair'> {
  return needsRepair ? { failures: count || Infinity, needsRepair } : { failures: count };
}

/** Returns the value of a node attribute that the resource agent writes. meta/attributes.ts describes each key. */
export function getAttribute(view: View, node: NodeView | undefined, key: AttributeKey): string | undefined {
  return getOwn(node?.attributes, attributes[key].name(view.resource));
}

/** Returns the logical slots that must survive a failover, as the present or the last primary has recorded them. */
export function listLogicalSlots(view: View): readonly string[] {
  const primary = findPrimaryNode(view);
  const recorded = (primary ? [primary] : view.nodes).map((node) => getAttribute(view, node, 'logicalSlots') ?? '');
  return [...new Set(recorded.flatMap((names) => names.split(' ')))].filter(Boolean);
}

/**
 * Returns the logical slots that this standby has synchronised from the primary, so that subscribers could continue
 * after its promotion.
 */
export function listSynchronisedSlots(view: View, node: NodeView | undefined): readonly string[] {
  return (getAttribute(view, node, 'synchronisedSlots') ?? '').split(' ').filter(Boolean);
}

/** Returns the slots that programs outside the cluster have on the primary. */
export function listConsumerSlots(view: View): readonly ConsumerSlot[] {
  return parseConsumerSlots(getAttribute(view, findPrimaryNode(view), 'consumerSlots'));
}

/** Returns the slots that failovers have lost since the last `cfha confirm-loss`. */
export function listLostSlots(view: View): readonly ConsumerSlot[] {
  return view.nodes.flatMap((node) => parseConsumerSlots(getAttribute(view, node, 'lostSlots')));
}

export function getNodeName(node: NodeView | undefined): string {
  return node?.name ?? '';
}

/**
 * Returns the node with the promoted instance. If several instances are promoted, prefers the node whose status
 * attribute is `PRI`.
 */
export function findPrimaryNode(view: View): NodeView | undefined {
  const promoted = view.nodes.filter((node) => node.role === 'Promoted');
  return promoted.find((node) => getAttribute(view, node, 'status') === 'PRI') ?? promoted[0];
}

/**
 * Returns true if the node has the only promoted instance, its last operation has not failed, and its status attribute
 * is `PRI`.
 */
export function isPrimary(view: View, node: NodeView | undefined): boolean {
  const promoted = view.nodes.filter(({ role }) => role === 'Promoted');
  const alone = promoted.length === 1 && promoted[0] === node && node !== undefined;
  return alone && !node.failing && getAttribute(view, node, 'status') === 'PRI';
}

export function findNode(view: View, name: string): NodeView | undefined {
  return view.nodes.find((node) => isSameNode(node.name, name));
}

/**
 * Returns true if the node is online and runs an unpromoted instance, and the primary has recorded that this standby
 * streams.
 */
export function isStreaming(view: View, node: NodeView | undefined): boolean {
  const seen = getAttribute(view, node, 'dataStatus') ?? '';
  return node?.online === true && node.role === 'Unpromoted' && seen.startsWith('STREAMING|');
}

function readFencing(
  cib: Cib,
  nodes: readonly NodeView[],
  now: number,
): Pick<View, 'devices' | 'fenceSetup' | 'watchdogFencing'> {
  const fenceSetup = readFenceSetup(cib, now);
  const online = nodes.filter((node) => node.online).map(getNodeName);
  const devices = fenceSetup.devices.map(({ id }) => readDeviceState(cib, id, online));
  return { fenceSetup, devices, ...(hasWatchdogLevels(fenceSetup) ? { watchdogFencing: true } : {}) };
}
