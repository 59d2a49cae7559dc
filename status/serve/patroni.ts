// Describes the server with the names and values of Patroni's REST API, so that monitoring tools for Patroni work.
// https://patroni.readthedocs.io/en/latest/rest_api.html Pure.
import { getOwn } from '../../lib/own-property.ts';
import { programVersion } from '../../meta/program-version.ts';
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import { selectRegion, type NodeRecord, type RegionRecord } from '../../lib/pacemaker/status-record.ts';
import type { ClusterFacts } from './cluster.ts';
import type { ConnectedStandby, HealthState, WalPositions } from '../../lib/postgres/server/health-state.ts';

/**
 * The Patroni version that the endpoint reports. With a version before 3.0.4, the Nagios plugin check_patroni treats
 * the state `streaming` as a failure.
 */
const reportedPatroniVersion = '4.0.0';

/** Patroni's names for the states of a server that does not answer. */
const failureStates: Readonly<Record<string, string>> = { NOT_RUNNING: 'stopped', STARTING: 'starting' };

/**
 * Returns the fields that Patroni includes in every health check response. `failure` is the failure code if PostgreSQL
 * did not answer.
 */
export function buildPatroniServerFields({ state, record }: ClusterFacts, failure: string | undefined) {
  return {
    ...(state === undefined
      ? { state: getOwn(failureStates, failure ?? '') ?? 'unknown', role: 'unknown' }
      : buildRunningServerFields(state)),
    ...buildOwnNodeFields(selectRegion(record)),
    cfha: { version: programVersion },
  };
}

function buildRunningServerFields({ server, wal, inRecovery, standbys, lagBytes }: HealthState) {
  return {
    state: 'running',
    role: inRecovery ? 'replica' : 'primary',
    postmaster_start_time: server.started,
    server_version: server.version,
    timeline: server.timeline,
    xlog: buildXlogFields(wal, inRecovery),
    ...(lagBytes !== undefined && { replication_state: 'streaming' }),
    ...(standbys.length > 0 && { replication: standbys.map(buildReplicationEntry) }),
    ...(server.restartPending && { pending_restart: true }),
    database_system_identifier: server.system,
  };
}

/**
 * Returns this node's entry in the region's saved status. `region.node` names this node, because each node saves its
 * own copy.
 */
export function findOwnNode(region: RegionRecord | undefined): NodeRecord | undefined {
  return region?.nodes.find(({ name }) => isSameNode(name, region.node));
}

function buildOwnNodeFields(region: RegionRecord | undefined) {
  if (region === undefined) return { patroni: { version: reportedPatroniVersion } };
  const sync = findOwnNode(region)?.sync;
  return {
    ...(sync === 'sync' && { sync_standby: true }),
    ...(sync === 'quorum' && { quorum_standby: true }),
    ...(region.maintenance && { pause: true }),
    patroni: { version: reportedPatroniVersion, scope: region.name, name: region.node },
  };
}

function buildXlogFields({ written, received, replayed, replayedAt, replayPaused }: WalPositions, inRecovery: boolean) {
  if (!inRecovery) return { location: written };
  return {
    received_location: received,
    replayed_location: replayed,
    replayed_timestamp: replayedAt ?? null,
    paused: replayPaused,
  };
}

function buildReplicationEntry({ user, name, address, state, sync, priority }: ConnectedStandby) {
  return {
    usename: user,
    application_name: name,
    client_addr: address,
    state,
    sync_state: sync,
    sync_priority: priority,
  };
}
