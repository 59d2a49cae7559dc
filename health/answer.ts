// Decides the answer of the health endpoint to a valid request. Pure.
import { selectRegion, type StatusRecord } from '../lib/pacemaker/status-record.ts';
import { describeCluster, type EndpointAddress } from './cluster.ts';
import { describePatroniServer, findOwnNode } from './patroni.ts';
import type { HealthAnswer, HealthQuestion, MaximumLag, RoleQuestion, StandbyCondition } from './paths.ts';
import type { HealthState } from '../lib/postgres/server/health-state.ts';

/** The result of one check of the server. */
export type HealthFinding = {
  /** The state of the PostgreSQL server; undefined if it did not answer. `failure` then has the cause. */
  readonly state: HealthState | undefined;
  readonly failure: HealthFailure | undefined;
  /** True if a recent test write has succeeded. */
  readonly written: boolean;
  readonly gateOpen: boolean;
  /** The record of the region; undefined if nothing on this host writes one. */
  readonly record?: StatusRecord | undefined;
};

export type HealthFailure = {
  readonly code: 'ABSENT' | 'STARTING' | 'FULL' | 'HUNG' | 'REFUSED' | 'FAILED';
  readonly says: string;
};

/** Returns status 200, or 503 with the reason. The body has Patroni's fields, and those of cfha. */
export function buildAnswer(
  question: HealthQuestion,
  finding: HealthFinding,
  own: EndpointAddress = { host: 'localhost', port: 8008 },
): HealthAnswer {
  if (question.asks === 'cluster') return { status: 200, body: describeCluster(finding, own) };
  const no = findObjection(question, finding);
  const body = {
    ok: no === undefined,
    ...no,
    ...describePatroniServer(finding, finding.failure?.code),
    writable: isWritable(finding),
    gate: finding.gateOpen ? 'open' : 'closed',
    ...describeLag(finding.state),
  };
  return { status: no === undefined ? 200 : 503, body };
}

function describeLag(state: HealthState | undefined) {
  if (state?.inRecovery !== true) return {};
  return { lag: { bytes: state.lagBytes ?? null, seconds: state.lagSeconds ?? null } };
}

/** Returns true if the server accepts writes, whether or not clients may use it. */
export function isWritable(finding: HealthFinding): boolean {
  return findObjection(primaryQuestion, { ...finding, gateOpen: true, record: undefined }) === undefined;
}

const primaryQuestion: RoleQuestion = { asks: 'role', primary: true, standby: undefined };

type Objection = { readonly reason: string; readonly says: string };
const buildObjection = (reason: string, says: string): Objection => ({ reason, says });

function findObjection(question: HealthQuestion, finding: HealthFinding): Objection | undefined {
  switch (question.asks) {
    // These paths report the endpoint itself, which answers.
    case 'patroni':
    case 'cluster':
    case 'metrics':
    case 'status':
    case 'history':
    case 'events':
      return undefined;
    case 'liveness':
      return findClusterObjection(finding);
    case 'health':
      return findServerObjection(finding);
    case 'role':
      return findServerObjection(finding) ?? (finding.state && findRoleObjection(question, finding.state, finding));
  }
}

function findClusterObjection({ record }: HealthFinding): Objection | undefined {
  return record !== undefined && 'problem' in record ? buildObjection('NO_CLUSTER', record.problem) : undefined;
}

function findServerObjection({ state, failure }: HealthFinding): Objection | undefined {
  if (failure !== undefined) return buildObjection(failure.code, failure.says);
  return state === undefined ? buildObjection('FAILED', 'the server did not answer') : undefined;
}

function findRoleObjection(
  { primary, standby }: RoleQuestion,
  state: HealthState,
  finding: HealthFinding,
): Objection | undefined {
  if (!state.inRecovery)
    return primary ? findPrimaryObjection(state, finding) : buildObjection('PRIMARY', 'the server is a primary');
  return standby === undefined
    ? buildObjection('STANDBY', 'the server is a standby')
    : (findStandbyObjection(state, standby) ?? findSyncObjection(standby, finding));
}

function findPrimaryObjection(
  { mayWrite }: HealthState,
  { written, gateOpen, record }: HealthFinding,
): Objection | undefined {
  if (!mayWrite) return buildObjection('READ_ONLY', 'transactions are read-only (default_transaction_read_only)');
  if (!written) return buildObjection('NOT_WRITTEN', 'the test write has not succeeded');
  return gateOpen ? findRogueObjection(record) : buildObjection('GATE_CLOSED', 'the gate of this site is closed');
}

/** In maintenance mode Pacemaker promotes no node, and stops no rogue primary. At other times the record may be older than a promotion. */
function findRogueObjection(record: StatusRecord | undefined): Objection | undefined {
  const region = selectRegion(record);
  const primary = region?.maintenance === true ? region.nodes.find(({ role }) => role === 'primary') : undefined;
  return primary === undefined || primary === findOwnNode(region)
    ? undefined
    : buildObjection('PROMOTED_BY_HAND', `Pacemaker has ${primary.name} as the primary, and will stop this server`);
}

function findStandbyObjection(state: HealthState, condition: StandbyCondition): Objection | undefined {
  const { lag, streams, tag, ignoresReplay } = condition;
  if (tag !== undefined) return buildObjection('NO_TAGS', 'the server has no tags: remove tag_… from the request');
  if (streams === true && state.lagBytes === undefined)
    return buildObjection('NOT_STREAMING', 'the standby does not stream from a primary');
  if (lag === undefined) return undefined;
  const bytes = ignoresReplay === true ? state.missingBytes : state.lagBytes;
  return findLagObjection(lag, lag.unit === 'bytes' ? bytes : state.lagSeconds);
}

function findSyncObjection({ sync }: StandbyCondition, { record }: HealthFinding): Objection | undefined {
  if (sync === undefined) return undefined;
  const own = findOwnNode(selectRegion(record));
  if (own === undefined) return buildObjection('SYNC_UNKNOWN', 'no record of the cluster: run cfha serve --install');
  if (own.sync === sync) return undefined;
  return buildObjection('OTHER_SYNC', own.sync === null ? 'the standby does not stream' : `the standby is ${own.sync}`);
}

function findLagObjection({ unit, atMost }: MaximumLag, found: number | undefined): Objection | undefined {
  if (found === undefined) return buildObjection('LAG_UNKNOWN', 'the standby does not stream, and its lag is unknown');
  if (found <= atMost) return undefined;
  return buildObjection('LAGGING', `the standby is ${Number(found.toFixed(1))} ${unit} behind, more than ${atMost}`);
}
