// The report of `cfha status`: whether clients can write, what a failure would lose, whether a failover works, what to do.
import { isSynchronousStatus } from '../../meta/attributes.ts';
import { quorumRemedy, type Problem, type ProblemCode, type Warning } from '../../meta/status-problems.ts';
import type { LocalReplication, StandbyLag } from './local-server.ts';
import { findOngoingChange, type OngoingChange } from './ongoing-change.ts';
import { formatBytes, listRejoins, type RejoinProgress } from './rejoin-progress.ts';
import { findMaintenanceObjection, describePause, describeScheduledSwitchover } from './pause-text.ts';
import { findNodeProblems, findRemedyWithoutPrimary } from './remedies.ts';
import {
  getNodeName,
  findPrimaryNode,
  isStreaming,
  getAttribute,
  type NodeView,
  type View,
} from '../../lib/pacemaker/cib/region-view.ts';
import { describeLostPrimary, predictReactionToResume, type ServerStates } from './pause-end.ts';
import { findReadOnlyPrimary, judgeWritability, type Writability } from './writability.ts';
import { describeReadyFencing, findFencingProblems, type FencingFacts } from './fencing/problems.ts';
import type { HealthState } from '../../lib/postgres/server/health-state.ts';
import { describeBackups, findBackupWarnings, findDamagedNodes, findFailedScans } from '../observation/job-findings.ts';
import { formatNode } from '../observation/node-line.ts';

/** Exit code of `cfha status`. 0: healthy; 3: writable, but there is a warning, or a failover would fail or lose data; 4: not writable. */
export type StatusExitCode = 0 | 3 | 4;

/** The facts for `cfha status` that do not come from the CIB. A field is undefined if it could not be read. */
export type FactsOutsideCib = FencingFacts & {
  /** Why a base backup cannot replace the data of this node; set only if the parameter `rejoin` allows a clone. */
  readonly copyObstacle?: string | undefined;
  readonly local: LocalReplication | undefined;
  /** The lag of every standby; undefined if no server could be queried. */
  readonly lags?: readonly StandbyLag[] | undefined;
  /** The nodes whose PostgreSQL does not answer, although Pacemaker lists it as running. The values are the reasons. */
  readonly silent?: Readonly<Record<string, string>> | undefined;
  /** The role of PostgreSQL on each node; read in maintenance mode only. */
  readonly servers?: ServerStates | undefined;
  /** The state of PostgreSQL on this node, including its replication slots and its archiver. */
  readonly state?: HealthState | undefined;
  readonly warnings?: readonly Warning[] | undefined;
  /** The settings of the region file that another file overrides on this node. */
  readonly drift?: readonly string[] | undefined;
  readonly now: Date;
};

export type RegionStatus = {
  /**
   * The exit code without regard to warnings; `selectExitCode` includes them. A scheduled switchover runs only if this code is 0, so a mere
   * warning does not cancel it.
   */
  readonly code: StatusExitCode;
  readonly warnings: readonly Warning[];
  /** One line for each logical replication slot (a feed), if this node is the primary. */
  readonly feeds: readonly string[];
  readonly backups: readonly string[];
  /** The failover, switchover or restart that is under way. */
  readonly change: OngoingChange | undefined;
  /** What prevents clients from writing; undefined if they can write. */
  readonly notWritable: ProblemCode | undefined;
  /** Why a failover would fail or lose data, the worst first. */
  readonly problems: readonly Problem[];
  /** The lines about the pause (`cfha pause`) and its consequences; empty if the region is not paused. */
  readonly pause: readonly string[];
  /** The scheduled switchover, or the result of the last scheduled switchover; undefined if there is neither. */
  readonly scheduled: string | undefined;
  /**
   * `write`, `loss` and `failover` are the texts that `cfha status` prints after `Writable`, `Lost on a failure now` and `Failover works`.
   */
  readonly write: string;
  readonly loss: string;
  readonly failover: readonly string[];
  readonly nodes: readonly string[];
  /** Nodes that are rejoining. */
  readonly rejoins: readonly RejoinProgress[];
  readonly todo: string;
};

/** Builds the report of `cfha status` from the CIB (`view`) and from the facts that were read elsewhere. */
export function judgeRegion(view: View, facts: FactsOutsideCib): RegionStatus {
  const write = judgeRegionWritability(view, facts);
  const change = findOngoingChange(view, facts);
  const problems = findFailoverProblems(view, facts, change);
  const warnings = [
    ...(facts.warnings ?? []),
    ...(verifiesCertificates(view) ? [] : findCertificateExpiryWarning(facts)),
    ...findBackupWarnings(view, facts.now),
    ...findFailedScans(view),
  ];
  const code = write.yes ? (problems.length === 0 ? 0 : 3) : 4;
  return {
    ...{ code, change, problems, warnings, notWritable: write.code },
    feeds: describeLogicalSlots(facts),
    backups: describeBackups(view),
    pause: describePause(view, facts.now),
    scheduled: describeScheduledSwitchover(view, facts.now),
    write: write.says,
    loss: describePossibleLoss(view, facts),
    failover: problems.length === 0 ? [describeWhyFailoverIsReady(view, facts)] : problems.map(({ says }) => says),
    nodes: view.nodes.map((node) => formatNode(view, node, facts.lags)),
    rejoins: listRejoins(view, facts.now),
    todo: write.todo ?? selectAdvice(code === 4 ? problems : [...problems, ...warnings], code),
  };
}

/** Returns the name and the backlog of each logical replication slot. */
function describeLogicalSlots({ state }: FactsOutsideCib): readonly string[] {
  return (state?.slots ?? []).flatMap(({ name, backlogBytes }) =>
    backlogBytes === null ? [] : `${name}, backlog ${formatBytes(backlogBytes)}`,
  );
}

/** Returns the exit code of `cfha status`. A warning turns 0 into 3, so that the code is never 0 while a monitoring alert would fire. */
export function selectExitCode({ code, warnings }: RegionStatus): StatusExitCode {
  return code === 0 && warnings.length > 0 ? 3 : code;
}

/** Returns the remedy of the worst problem that has a remedy. */
function selectAdvice(problems: readonly (Problem | Warning)[], code: StatusExitCode): string {
  const worst = problems.find(({ todo }) => todo !== '');
  return worst?.todo ?? (code === 0 ? 'nothing' : 'cfha explain, on the node of the primary');
}

function judgeRegionWritability(view: View, { servers, local, state, now, silent = {} }: FactsOutsideCib): Writability {
  const lost = servers && describeLostPrimary(view, servers);
  if (lost !== undefined) return { yes: false, code: 'PRIMARY_FAILED', says: lost };
  const primary = getNodeName(findPrimaryNode(view));
  const because = silent[primary];
  return because === undefined
    ? (findReadOnlyPrimary(state) ?? judgeWritability(view, local, now))
    : { yes: false, code: 'SERVER_SILENT', says: `no: the server on ${primary} does not answer (${because})` };
}

function listStreamingStandbys(view: View): readonly NodeView[] {
  return view.nodes.filter((node) => isStreaming(view, node));
}

function describePossibleLoss(view: View, facts: FactsOutsideCib): string {
  if (findPrimaryNode(view) === undefined) return 'unknown: there is no primary';
  const names = listStreamingStandbys(view)
    .filter((node) => isSynchronousStatus(getAttribute(view, node, 'dataStatus')))
    .map(({ name }) => name);
  if (names.length > 0)
    return `nothing acknowledged: ${names.join(' or ')} has each commit on disk before the client gets its answer`;
  if (listStreamingStandbys(view).length === 0) return 'everything written since a standby last streamed';
  const measured = describeMeasuredLag(facts);
  return measured === undefined
    ? 'the WAL that the standby has not received, not measured here: run cfha status on a node where PostgreSQL runs'
    : `${measured}, and the writes during the failure itself`;
}

/** Describes the smallest lag of any standby. */
function describeMeasuredLag({ lags = [], local }: FactsOutsideCib): string | undefined {
  const [best] = lags.toSorted((a, b) => a.bytes - b.bytes);
  if (best === undefined) return undefined;
  const bytes = `${formatBytes(best.bytes)} that ${best.node} does not have on disk yet`;
  if (best.seconds !== undefined) return `${bytes} (${best.seconds.toFixed(2)} s)`;
  return local?.role === 'standby' ? `${bytes}, as of ${(local.silentSeconds ?? 0).toFixed(0)} s ago` : bytes;
}

function describeWhyFailoverIsReady(view: View, facts: FactsOutsideCib): string {
  const names = listStreamingStandbys(view).map(({ name }) => name);
  return `yes: ${names.join(', ')} streams; ${describeReadyFencing(facts)}; the cluster has quorum`;
}

type ProblemText = readonly [code: ProblemCode, says: string, todo: string];

/** Returns every reason why a failover would fail or lose data, the worst first, each with its remedy. */
function findFailoverProblems(
  view: View,
  facts: FactsOutsideCib,
  change: OngoingChange | undefined,
): readonly Problem[] {
  const listProblemIf = (holds: boolean, ...[code, says, todo]: ProblemText): readonly Problem[] =>
    holds ? [{ code, says, todo }] : [];
  const promoted = view.nodes.filter(({ role }) => role === 'Promoted').map(({ name }) => name);
  const maintenance = findMaintenanceObjection(view);
  const banIds = view.bans.filter(({ avoids }) => avoids).map(({ id }) => id);
  return [
    ...(change === undefined
      ? []
      : [
          {
            code: 'CHANGE_UNDER_WAY',
            node: change.node,
            says: `not yet: ${change.says}`,
            todo: findWaitAdvice(view, change),
          } as const,
        ]),
    ...listProblemIf(!view.quorate, 'QUORUM_LOST', 'no: this partition of the cluster has no quorum', quorumRemedy),
    ...findManualPromotion(view, facts),
    ...(maintenance === undefined
      ? []
      : [
          {
            code: 'MAINTENANCE',
            says: `no: ${maintenance.says}, and failures are ignored`,
            todo: maintenance.todo,
          } as const,
        ]),
    ...listProblemIf(
      findPrimaryNode(view) === undefined,
      'PRIMARY_MISSING',
      'no: there is no primary',
      findRemedyWithoutPrimary(view) ?? '',
    ),
    ...listProblemIf(
      promoted.length > 1,
      'PRIMARIES_SEVERAL',
      `no: several nodes are promoted: ${promoted.join(', ')}`,
      'cfha explain, on each of them',
    ),
    ...view.nodes
      .filter(({ name, online }) => online || name !== change?.node)
      .flatMap((node) => findNodeProblems(view, node, facts.now)),
    ...findUnresponsiveServers(facts),
    ...findDamagedNodes(view),
    ...findFencingProblems(view, facts),
    ...(verifiesCertificates(view) ? findCertificateExpiryWarning(facts) : []).map((one) => ({
      ...one,
      says: `unsure: ${one.says}`,
    })),
    ...listProblemIf(
      hasUnlimitedSlots(view, facts.local),
      'SLOTS_UNLIMITED',
      'unsure: the slot of an absent standby retains WAL until the disk of the primary is full (max_slot_wal_keep_size = -1)',
      "on each node: alter system set max_slot_wal_keep_size = '4GB'; select pg_reload_conf()",
    ),
    ...listProblemIf(
      facts.copyObstacle !== undefined,
      'CLONE_IMPOSSIBLE',
      `unsure: this node cannot be cloned, although the parameter rejoin allows it: ${facts.copyObstacle ?? ''}`,
      'move the data directory below the mount point, with pg_wal inside it; or set rejoin=rewind',
    ),
    ...listProblemIf(
      formatUnusedSlotNames(facts.local) !== '',
      'SLOTS_UNUSED',
      `unsure: logical slots of a former primary retain WAL on this standby: ${formatUnusedSlotNames(facts.local)}`,
      'if no client will read them again, here: select pg_drop_replication_slot(NAME); or set logical_slots=drop',
    ),
    ...listProblemIf(
      banIds.length > 0,
      'CONSTRAINTS_LEFT',
      `unsure: location constraints ban PostgreSQL from nodes: ${banIds.join(', ')}`,
      `pcs constraint delete ${banIds.join(' ')}`,
    ),
  ];
}

/** Returns what to do during a failover or switchover: usually to wait. */
function findWaitAdvice(view: View, { phase }: OngoingChange): string {
  const isElection = phase === 'election' || phase === 'promotion';
  const advice = isElection && findPrimaryNode(view) === undefined ? findRemedyWithoutPrimary(view) : undefined;
  return advice ?? 'wait: no action is needed';
}

/** Returns a problem if an administrator has promoted a server during a pause. Pacemaker will stop that server when the pause ends. */
function findManualPromotion(view: View, { servers }: FactsOutsideCib): readonly Problem[] {
  const changes = view.pause && servers && predictReactionToResume(view, servers);
  return changes !== undefined && 'refused' in changes
    ? [{ code: 'PROMOTED_BY_HAND', says: `no: ${changes.refused}`, todo: changes.todo }]
    : [];
}

/**
 * Returns a problem for each server that does not answer although Pacemaker lists it as running. If that server is the primary, the status
 * line `Writable` reports it too.
 */
function findUnresponsiveServers({ silent = {} }: FactsOutsideCib): readonly Problem[] {
  return Object.entries(silent).map(([node, because]) => ({
    ...{ code: 'SERVER_SILENT', node },
    says: `no: the server on ${node} does not answer (${because})`,
    todo: `wait for the next monitor; if nothing changes: cfha explain, on ${node}`,
  }));
}

/** True if replication slots can retain WAL without a limit: max_slot_wal_keep_size is -1 on this node. */
function hasUnlimitedSlots({ parameters }: View, local: LocalReplication | undefined): boolean {
  const wanted = (parameters['replication_slot_name'] ?? '') !== '';
  return local?.slots.limit === '-1' && (wanted || local.slots.count > 0);
}

/** Returns the names of unused logical slots on this standby; `cfha verify` checks the other nodes. */
function formatUnusedSlotNames(local: LocalReplication | undefined): string {
  return local?.role === 'standby' ? local.slots.strays.join(', ') : '';
}

const certificateWarningMs = 30 * 86_400_000;

/**
 * True if standbys verify the primary's TLS certificate. Such standbys cannot reconnect after the certificate has expired, although open
 * connections stay. So an expiring certificate then counts as a failover problem, not only as a warning.
 */
const verifiesCertificates = ({ parameters }: View): boolean =>
  /sslmode=verify-(ca|full)/.test(parameters['primary_conninfo_opt'] ?? '');

function findCertificateExpiryWarning({ local, now }: FactsOutsideCib): readonly (Problem & Warning)[] {
  const expiry = local?.certificateExpiry;
  if (expiry === undefined || expiry.getTime() - now.getTime() > certificateWarningMs) return [];
  const date = expiry.toISOString().slice(0, 10);
  return [
    {
      code: 'CERTIFICATE_EXPIRES',
      says: `the TLS certificate of this node's server is valid until ${date}; after that, standbys and clients cannot verify it`,
      todo: 'renew it: cfha certificates REGION.yaml --renew, then cfha bootstrap REGION.yaml',
    },
  ];
}
