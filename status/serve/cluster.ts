// Describes the region with the names and values of Patroni's /cluster, so that monitoring tools for Patroni work.
// https://patroni.readthedocs.io/en/latest/rest_api.html#cluster-status-endpoints Pure.
import { formatUrlHost } from '../../lib/host/network/address.ts';
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import {
  selectRegion,
  type NodeRecord,
  type RegionRecord,
  type StatusRecord,
} from '../../lib/pacemaker/status-record.ts';
import type { HealthState } from '../../lib/postgres/server/health-state.ts';

/**
 * The sources of the answers in Patroni's format: the local server's state, and the status that cfha-status.service has
 * saved.
 */
export type ClusterFacts = {
  readonly state: HealthState | undefined;
  readonly record?: StatusRecord | undefined;
};

/**
 * The name of this host, and the port of its endpoint. The endpoints of the other nodes are assumed to use the same
 * port.
 */
export type EndpointAddress = { readonly host: string; readonly port: number; readonly encrypted?: boolean };

/**
 * Returns the body of /cluster, which lists the region's members. If cfha-status.service has written no status of the
 * region, the members are the local server and the standbys that stream from it.
 */
export function buildPatroniCluster({ state, record }: ClusterFacts, own: EndpointAddress) {
  const region = selectRegion(record);
  if (region === undefined) return { members: listLocalMembers(state, own) };
  return {
    members: region.nodes.map((node) => buildPatroniMember(node, region, { state, own })),
    ...(region.maintenance && { pause: true }),
    ...(region.switchover !== null && { scheduled_switchover: buildScheduledSwitchover(region) }),
    scope: region.name,
  };
}

function buildScheduledSwitchover({ switchover, nodes }: RegionRecord) {
  const from = nodes.find(({ role }) => role === 'primary')?.name;
  return {
    at: switchover?.at,
    ...(from !== undefined && { from }),
    ...(switchover?.to != null && { to: switchover.to }),
  };
}

function buildPatroniMember(
  node: NodeRecord,
  region: RegionRecord,
  { state, own }: { readonly state: HealthState | undefined; readonly own: EndpointAddress },
) {
  const host = node.address ?? node.name;
  const base = { name: node.name, role: toPatroniRole(node), state: toPatroniState(node) };
  const at = { api_url: formatApiUrl({ ...own, host }), host, port: region.port };
  // A standby that streams is on the timeline of its primary.
  const onTimeline = node.role === 'primary' || node.sync !== null;
  const timeline = { timeline: onTimeline ? (state?.server.timeline ?? null) : null };
  if (node.role === 'primary') return { ...base, ...at, ...timeline };
  return { ...base, ...at, ...timeline, lag: findLag(node, region, state) ?? 'unknown' };
}

function formatApiUrl({ host, port, encrypted }: EndpointAddress): string {
  return `${encrypted === true ? 'https' : 'http'}://${formatUrlHost(host)}:${port}/patroni`;
}

function toPatroniRole({ role, sync }: NodeRecord): string {
  if (role === 'primary') return 'leader';
  return sync === 'sync' || sync === 'quorum' ? `${sync}_standby` : 'replica';
}

function toPatroniState({ role, sync, rejoining }: NodeRecord): string {
  if (sync !== null) return 'streaming';
  if (rejoining) return 'creating replica';
  return role === null ? 'stopped' : 'running';
}

/**
 * Returns a node's lag in bytes; undefined if it is unknown. If this host is a standby, only its own lag is known. If
 * this host is the primary, the lag of each streaming standby is known.
 */
function findLag(node: NodeRecord, region: RegionRecord, state: HealthState | undefined): number | undefined {
  if (node.sync === null || state === undefined) return undefined;
  if (state.inRecovery) return isSameNode(node.name, region.node) ? state.lagBytes : undefined;
  return state.standbys.find(({ name }) => isSameNode(name ?? '', node.name))?.lagBytes ?? undefined;
}

function listLocalMembers(state: HealthState | undefined, endpoint: EndpointAddress) {
  if (state === undefined) return [];
  const { host } = endpoint;
  const { timeline } = state.server;
  const own = {
    name: host,
    role: state.inRecovery ? 'replica' : 'leader',
    state: state.lagBytes === undefined ? 'running' : 'streaming',
    api_url: formatApiUrl(endpoint),
    host,
    timeline,
    ...(state.inRecovery && { lag: state.lagBytes ?? 'unknown' }),
  };
  const standbys = state.standbys.map(({ name, address, state: sending, sync, lagBytes }) => ({
    name: name ?? '',
    role: sync === 'sync' || sync === 'quorum' ? `${sync}_standby` : 'replica',
    state: sending ?? 'unknown',
    host: address,
    timeline,
    lag: lagBytes ?? 'unknown',
  }));
  return [own, ...standbys];
}
