// Decides the answer of the health endpoint to a valid request. Pure.
import { selectRegion, type StatusRecord } from '../../lib/pacemaker/status-record.ts';
import type { SiteRecord } from '../../lib/pair/site-record.ts';
import { buildPatroniCluster, type EndpointAddress } from './cluster.ts';
import { buildPatroniServerFields, findOwnNode } from './patroni.ts';
import type { HealthAnswer, HealthRequest, MaximumLag, RoleRequest, StandbyCondition } from './paths.ts';
import { findCurrentMissingBytes, type HealthState } from '../../lib/postgres/server/health-state.ts';
import type { HealthReason } from './reasons.ts';

/** The result of one check of the server. */
export type HealthCheckResult = {
  /**
   * The state of the PostgreSQL server; undefined if the server did not answer. In that case `failure` has the cause.
   */
  readonly state: HealthState | undefined;
  readonly failure: HealthFailure | undefined;
  /** True if a recent test write has succeeded. The endpoint commits an empty logical decoding message as that test. */
  readonly written: boolean;
  /**
   * Whether the gate, the packet filter of a site, admits clients. Always true on a host that belongs to no pair of
   * sites.
   */
  readonly gateOpen: boolean;
  /** The region's status as written by cfha-status.service; undefined if that unit is not installed on this host. */
  readonly record?: StatusRecord | undefined;
  /**
   * The status of the pair as written by cfha-site-status.service; undefined if that unit is not installed on this
   * host.
   */
  readonly siteRecord?: SiteRecord | undefined;
};

export type HealthFailure = {
  readonly code: HealthReason;
  readonly says: string;
};

/**
 * Returns HTTP status 200 if the server meets the request's conditions, otherwise 503 with the reason. The body has the
 * fields of Patroni's REST API, and additional fields of cfha.
 */
export function buildHealthAnswer(
  healthRequest: HealthRequest,
  checkResult: HealthCheckResult,
  own: EndpointAddress = { host: 'localhost', port: 8008 },
): HealthAnswer {
  if (healthRequest.asks === 'cluster') return { status: 200, body: buildPatroniCluster(checkResult, own) };
  const rejection = findRejection(healthRequest, checkResult);
  const body = {
    ok: rejection === undefined,
    ...rejection,
    ...buildPatroniServerFields(checkResult, checkResult.failure?.code),
    writable: isWritable(checkResult),
    gate: checkResult.gateOpen ? 'open' : 'closed',
    ...buildLagField(checkResult.state),
  };
  return { status: rejection === undefined ? 200 : 503, body };
}

function buildLagField(state: HealthState | undefined) {
  if (state?.inRecovery !== true) return {};
  return { lag: { bytes: state.lagBytes ?? null, seconds: state.lagSeconds ?? null } };
}

/**
 * Returns true if the server accepts writes, even if the site's packet filter blocks clients or Pacemaker has promoted
 * another node.
 */
export function isWritable(checkResult: HealthCheckResult): boolean {
  return findRejection(primaryRequest, { ...checkResult, gateOpen: true, record: undefined }) === undefined;
}

const primaryRequest: RoleRequest = { asks: 'role', primary: true, standby: undefined };

/** Why a request gets HTTP status 503. `reason`: a code for programs. `says`: the message for an administrator. */
type Rejection = { readonly reason: HealthReason; readonly says: string };
const buildRejection = (reason: HealthReason, says: string): Rejection => ({ reason, says });

function findRejection(healthRequest: HealthRequest, checkResult: HealthCheckResult): Rejection | undefined {
  switch (healthRequest.asks) {
    // These paths only return information, so their HTTP status is always 200.
    case 'patroni':
    case 'cluster':
    case 'metrics':
    case 'status':
    case 'history':
    case 'events':
    case 'page':
      return undefined;
    case 'liveness':
      return findClusterRejection(checkResult);
    case 'health':
      return findServerRejection(checkResult);
    case 'role':
      return (
        findServerRejection(checkResult) ??
        (checkResult.state && findRoleRejection(healthRequest, checkResult.state, checkResult))
      );
  }
}

function findClusterRejection({ record }: HealthCheckResult): Rejection | undefined {
  return record !== undefined && 'problem' in record ? buildRejection('CLUSTER_SILENT', record.problem) : undefined;
}

function findServerRejection({ state, failure }: HealthCheckResult): Rejection | undefined {
  if (failure !== undefined) return buildRejection(failure.code, failure.says);
  return state === undefined ? buildRejection('FAILED', 'the server did not answer') : undefined;
}

function findRoleRejection(
  { primary, standby }: RoleRequest,
  state: HealthState,
  checkResult: HealthCheckResult,
): Rejection | undefined {
  if (!state.inRecovery)
    return primary ? findPrimaryRejection(state, checkResult) : buildRejection('OTHER_ROLE', 'the server is a primary');
  return standby === undefined
    ? buildRejection('OTHER_ROLE', 'the server is a standby')
    : (findDelayRejection(state) ?? findStandbyRejection(state, standby) ?? findSyncRejection(standby, checkResult));
}

function findPrimaryRejection(
  { mayWrite }: HealthState,
  { written, gateOpen, record }: HealthCheckResult,
): Rejection | undefined {
  if (!mayWrite)
    return buildRejection('PRIMARY_READ_ONLY', 'transactions are read-only (default_transaction_read_only)');
  if (!written) return buildRejection('COMMIT_FAILS', 'the test write has not succeeded');
  return gateOpen
    ? findManualPromotionRejection(record)
    : buildRejection('GATE_CLOSED', 'the gate of this site is closed: its packet filter blocks clients');
}

/**
 * Returns a reason for status 503 if the cluster is in maintenance mode and Pacemaker lists another node as the
 * primary. In that mode Pacemaker promotes no node, and does not stop a server that was promoted by hand. Outside
 * maintenance mode the status file of cfha-status.service is ignored. That file is written only every few seconds.
 * After a failover, it could still name the former primary and cause a 503 for the new one.
 */
function findManualPromotionRejection(record: StatusRecord | undefined): Rejection | undefined {
  const region = selectRegion(record);
  const primary = region?.maintenance === true ? region.nodes.find(({ role }) => role === 'primary') : undefined;
  return primary === undefined || primary === findOwnNode(region)
    ? undefined
    : buildRejection(
        'PROMOTED_BY_HAND',
        `the primary is ${primary.name} according to Pacemaker, which will stop this server when maintenance mode ends`,
      );
}

/** A lag limit in bytes would admit the old data of a delayed reader while little is written. */
function findDelayRejection({ replayDelay }: HealthState): Rejection | undefined {
  return (
    replayDelay &&
    buildRejection('OTHER_ROLE', `the server is a reader with a replay delay of ${replayDelay.seconds} s`)
  );
}

function findStandbyRejection(state: HealthState, condition: StandbyCondition): Rejection | undefined {
  const { lag, streams, tag, ignoresReplay } = condition;
  if (tag !== undefined)
    return buildRejection('BAD_REQUEST', 'cfha does not support Patroni’s tags: remove tag_… from the request');
  if (streams === true && state.lagBytes === undefined)
    return buildRejection('STANDBY_DISCONNECTED', 'the standby does not stream from a primary');
  if (lag === undefined) return undefined;
  const bytes = ignoresReplay === true ? findCurrentMissingBytes(state) : state.lagBytes;
  return findLagRejection(lag, lag.unit === 'bytes' ? bytes : state.lagSeconds);
}

/**
 * Returns a reason for status 503 unless this standby has the `sync_state` that the request requires, such as `sync`
 * for /sync.
 */
function findSyncRejection({ sync }: StandbyCondition, { record }: HealthCheckResult): Rejection | undefined {
  if (sync === undefined) return undefined;
  const own = findOwnNode(selectRegion(record));
  if (own === undefined)
    return buildRejection(
      'CLUSTER_SILENT',
      'cfha-status.service has saved no current status of the cluster: run cfha serve --install',
    );
  if (own.sync === sync) return undefined;
  return buildRejection('OTHER_ROLE', own.sync === null ? 'the standby does not stream' : `the standby is ${own.sync}`);
}

function findLagRejection({ unit, atMost }: MaximumLag, found: number | undefined): Rejection | undefined {
  if (found === undefined)
    return buildRejection('STANDBY_DISCONNECTED', 'the standby does not stream, and its lag is unknown');
  if (found <= atMost) return undefined;
  return buildRejection(
    'STANDBY_LAGGING',
    `the standby is ${Number(found.toFixed(1))} ${unit} behind, more than ${atMost}`,
  );
}
