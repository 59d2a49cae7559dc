// The report of `cfha status`: whether clients can write, what a failure would lose, whether a failover works, what to do.
import { formatSize } from '../../lib/units/size.ts';
import { isSynchronousStatus } from '../../meta/attributes.ts';
import { unknownWriteCode, type Problem, type ProblemCode, type Warning } from '../../meta/status-problems.ts';
import { completeExitReasons } from '../readiness/last-failure.ts';
import { isUnknown } from './answer.ts';
import type { FactsOutsideCib } from './facts.ts';
import { findOngoingChange, type OngoingChange } from './ongoing-change.ts';
import { listRejoins, type RejoinProgress } from './rejoin-progress.ts';
import { describePause, describeScheduledSwitchover } from './pause-text.ts';
import { findFailoverProblems, findWarnings } from './findings.ts';
import {
  findPrimaryNode,
  isStreaming,
  getAttribute,
  type NodeView,
  type View,
} from '../../lib/pacemaker/cib/region-view.ts';
import { judgeRegionWritability, listLastResorts } from './writability.ts';
import { describeReadyFencing } from './fencing/problems.ts';
import { describeBackups } from '../observation/job-findings.ts';
import { maxReplaySeconds } from '../recovery/backlog.ts';
import { formatNode } from '../observation/node-line.ts';
import { listReadyStandbys } from '../readiness/candidates.ts';
import { selectAdvice } from './advice/wait.ts';
import { findBlockingFencings } from './fencing/failed-fencing.ts';

/** Exit code of `cfha status`. 0: healthy; 3: writable, but there is a warning, or a failover would fail or lose data; 4: not writable. */
export type StatusExitCode = 0 | 3 | 4;

export type { FactsOutsideCib };

export type RegionStatus = {
  /**
   * The exit code without regard to warnings; `selectExitCode` includes them.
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

/** Builds the report of `cfha status` from the CIB (`recorded`) and from the facts that were read elsewhere. */
export function judgeRegion(recorded: View, facts: FactsOutsideCib): RegionStatus {
  const view = completeExitReasons(recorded, facts.measurements);
  const write = judgeRegionWritability(view, facts);
  const change = findOngoingChange(view, facts);
  const problems = findFailoverProblems(view, facts);
  const warnings = findWarnings(view, facts);
  const untested = write.code === unknownWriteCode ? [{ todo: '', ...write }] : [];
  const doubts = [...problems, ...untested];
  const code = write.yes || untested.length > 0 ? (doubts.length === 0 ? 0 : 3) : 4;
  return {
    code,
    change,
    problems,
    warnings,
    notWritable: write.code,
    feeds: describeLogicalSlots(facts),
    backups: describeBackups(view),
    pause: describePause(view, facts.now),
    scheduled: describeScheduledSwitchover(view, facts.now),
    write: write.says,
    loss: describePossibleLoss(view, facts),
    failover: describeFailover(view, facts, problems),
    nodes: view.nodes.map((node) => formatNode(view, node, facts.lags)),
    rejoins: listRejoins(view, facts.now),
    todo: adviseOnRegion(view, [
      ...findBlockingFencings(view, facts),
      ...(code === 4
        ? [{ todo: '', ...write }, ...problems, ...listLastResorts(view, write, facts)]
        : [...doubts, ...warnings]),
    ]),
  };
}

/** Returns the name and the backlog of each logical replication slot. */
function describeLogicalSlots({ state }: FactsOutsideCib): readonly string[] {
  return (state?.slots ?? []).flatMap(({ name, backlogBytes }) =>
    backlogBytes === null ? [] : `${name}, backlog ${formatSize(backlogBytes)}`,
  );
}

/** Returns the exit code of `cfha status`. A warning turns 0 into 3, so that the code is never 0 while a monitoring alert would fire. */
export function selectExitCode({ code, warnings }: RegionStatus): StatusExitCode {
  return code === 0 && warnings.length > 0 ? 3 : code;
}

type Finding = { readonly code?: string | undefined; readonly says: string; readonly todo: string };

/** Returns the remedy of the worst finding. The lack of a measurement is often an effect of another finding, so it counts last. */
function adviseOnRegion({ vip }: View, findings: readonly Finding[]): string {
  const [worst] = findings;
  if (worst === undefined) return 'nothing';
  const advise = (some: readonly Finding[]) => selectAdvice(some.map(({ todo }) => todo));
  const forAddress =
    vip && worst.code === 'VIP_ELSEWHERE' ? `pcs resource enable ${vip.id}; pcs resource cleanup ${vip.id}` : undefined;
  return (
    advise(findings.filter((one) => !isUnknown(one))) ??
    forAddress ??
    advise(findings) ??
    'cfha explain, on the node of the primary'
  );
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
  const bytes = `${formatSize(best.bytes)} that ${best.node} does not have on disk yet`;
  if (best.seconds !== undefined) return `${bytes} (${best.seconds.toFixed(2)} s)`;
  return local?.role === 'standby' ? `${bytes}, as of ${(local.silentSeconds ?? 0).toFixed(0)} s ago` : bytes;
}

function describeFailover(view: View, facts: FactsOutsideCib, problems: readonly Problem[]): readonly string[] {
  const ready = listReadyStandbys(view, problems).join(', ');
  const replay = facts.measurements === undefined ? '' : `; the replay takes at most ${maxReplaySeconds} s`;
  if (problems.length === 0)
    return [`yes: ${ready} streams; ${describeReadyFencing(view, facts)}; the cluster has quorum${replay}`];
  return problems.map(({ says }, n) => (n === 0 && ready !== '' ? `${says}; ready: ${ready}` : says));
}
