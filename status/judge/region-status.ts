// Judges a region: whether clients can write, what a failure would lose, whether a failover works, what to do.
import { unknownWriteCode, type Problem, type ProblemCode, type Warning } from '../../meta/status-problems.ts';
import { completeExitReasons } from '../facts/topics/failure.ts';
import { isUnknown } from './answer.ts';
import type { FactsOutsideCib } from '../facts/facts.ts';
import { findOngoingChange, type OngoingChange } from './cluster/ongoing-change.ts';
import { describePause } from './cluster/pause-text.ts';
import { findFailoverProblems, findWarnings } from './findings.ts';
import { judgeRegionWritability, listLastResorts } from './writability.ts';
import { describeReadyFencing } from './fencing/problems.ts';
import { maxReplaySeconds } from './nodes/backlog.ts';
import { listReadyStandbys } from './cluster/candidates.ts';
import { selectAdvice } from './advice/selection.ts';
import { findBlockingFencings } from './fencing/failed-fencing.ts';
import type { View } from '../../lib/pacemaker/cib/region-view.ts';
import { judgePossibleLoss, type PossibleLoss } from './loss.ts';

/** Exit code of `cfha status`. 0: healthy; 3: writable, but there is a warning, or a failover would fail or lose data; 4: not writable. */
export type StatusExitCode = 0 | 3 | 4;

export type { FactsOutsideCib };

export type RegionStatus = PossibleLoss & {
  /** The exit code without regard to warnings. */
  readonly code: StatusExitCode;
  readonly warnings: readonly Warning[];
  /** The failover, switchover or restart that is under way. */
  readonly change: OngoingChange | undefined;
  /** What prevents clients from writing; undefined if they can write. */
  readonly notWritable: ProblemCode | undefined;
  /** Why a failover would fail or lose data, the worst first. */
  readonly problems: readonly Problem[];
  /** The lines about the pause (`cfha pause`) and its consequences; empty if the region is not paused. */
  readonly pause: readonly string[];
  /** The answers to `Writable` and `Failover works`. */
  readonly write: string;
  readonly failover: readonly string[];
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
    pause: describePause(view, facts.now),
    write: write.says,
    ...judgePossibleLoss(view, facts),
    failover: describeFailover(view, facts, problems),
    todo: adviseOnRegion(view, [
      ...findBlockingFencings(view, facts),
      ...(code === 4
        ? [{ todo: '', ...write }, ...problems, ...listLastResorts(view, write, facts)]
        : [...doubts, ...warnings]),
    ]),
  };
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

function describeFailover(view: View, facts: FactsOutsideCib, problems: readonly Problem[]): readonly string[] {
  const ready = listReadyStandbys(view, problems).join(', ');
  const replay = facts.measurements === undefined ? '' : `; the replay takes at most ${maxReplaySeconds} s`;
  if (problems.length === 0)
    return [`yes: ${ready} streams; ${describeReadyFencing(view, facts)}; the cluster has quorum${replay}`];
  return problems.map(({ says }, n) => (n === 0 && ready !== '' ? `${says}; ready: ${ready}` : says));
}
