// Judges a drill: compares what was measured with the expected outcome.
import { describeClientWaits, type ClientWait } from '../measure/client-waits.ts';
import type { LogLine, FailoverPhase } from '../measure/phases.ts';
import { describeTransfers, findTransferProblems, type TransferSummary } from '../measure/transfers.ts';
import type { WriteOverlap, WritableSpan } from '../measure/writable-spans.ts';
import type { WriteSummary } from '../measure/writes.ts';
import type { DrillBaseline, Drill } from './drill.ts';

export type PerformedStep = { readonly says: string; readonly atMs: number; readonly failed: string | undefined };

/** Everything that was measured during a drill, without a verdict. */
export type DrillMeasurements = {
  readonly beganMs: number;
  readonly steps: readonly PerformedStep[];
  /** When a step caused the first failure; undefined: no step caused one. */
  readonly brokenMs: number | undefined;
  readonly healthyMs: number | undefined;
  /** Why the region or pair was not healthy when the time limit for recovery expired; empty if it recovered. */
  readonly lacks: readonly string[];
  readonly primaryAfter: string | undefined;
  /** The hosts that have rebooted during the drill. */
  readonly rebooted: readonly string[];
  readonly measure: WriteSummary;
  /** A client that hangs fails no drill, because a firewall or another agent may be the cause. */
  readonly defaultClients?: readonly ClientWait[];
  readonly transfers?: TransferSummary | undefined;
  /** The number of acknowledged writes in each second of the drill, for the chart in the HTML report. */
  readonly perSecond: readonly number[];
  /** Two servers that accepted writes at the same time; undefined if that never happened. */
  readonly overlap: WriteOverlap | undefined;
  /** The time spans in which each server accepted writes. */
  readonly spans: readonly WritableSpan[];
  readonly phases: readonly FailoverPhase[];
  readonly lines: readonly LogLine[];
  readonly interrupted: boolean;
};

/**
 * The limits that an administrator sets with `--max-gap` and `--no-loss`. These limits override each drill's own
 * limits.
 */
export type GapAndLossLimits = { readonly maxGapSeconds: number | undefined; readonly noLoss: boolean };

export type DrillResult = {
  readonly name: string;
  readonly says: string;
  /**
   * `held`: passed. `broken`: failed. `refused`: skipped, because the drill does not suit this region or pair.
   * `not played`: the drill should have run but could not, which fails the verification.
   */
  readonly verdict: 'held' | 'broken' | 'refused' | 'not played';
  /** The reasons for the verdict; empty if the drill has passed (`held`). */
  readonly because: readonly string[];
  /** Remarks for the administrator that do not make the drill fail. */
  readonly notes: readonly string[];
  readonly primaryBefore: string;
  /** The measurements; undefined if the drill did not run. */
  readonly played: DrillMeasurements | undefined;
};

type DrillToJudge<Baseline> = Pick<Drill<Baseline, never>, 'name' | 'says' | 'expected'>;
type BaselineAndLimits<Baseline> = { readonly baseline: Baseline; readonly limits: GapAndLossLimits };

export function judgeDrill<S extends DrillBaseline>(
  drill: DrillToJudge<S>,
  played: DrillMeasurements,
  conditions: BaselineAndLimits<S>,
): DrillResult {
  const because = [
    ...played.steps.flatMap(({ says, failed }) => (failed === undefined ? [] : [`${says}: ${failed}`])),
    ...(played.interrupted ? ['interrupted'] : []),
    ...findDataProblems(drill, played, conditions),
    ...(played.transfers ? findTransferProblems(played.transfers, mayLoseCommits(drill, conditions)) : []),
    ...findRecoveryProblems(drill, played, conditions.baseline),
  ];
  return {
    name: drill.name,
    says: drill.says,
    because,
    played,
    primaryBefore: conditions.baseline.primary,
    verdict: because.length === 0 ? 'held' : 'broken',
    notes: listDrillNotes(played, mayLoseCommits(drill, conditions)),
  };
}

/** True if the loss of acknowledged writes does not fail this drill. */
function mayLoseCommits<S extends DrillBaseline>(
  { expected }: DrillToJudge<S>,
  { baseline, limits }: BaselineAndLimits<S>,
): boolean {
  return expected.loss === 'async' && baseline.mode === 'async' && !limits.noLoss;
}

const listTextIf = (is: boolean, text: string): readonly string[] => (is ? [text] : []);

/** Returns the longest time, in seconds, for which clients are allowed to be unable to write. */
function selectMaxWriteGap<S>(
  { expected: { gapSeconds } }: DrillToJudge<S>,
  { baseline, limits }: BaselineAndLimits<S>,
): number {
  return limits.maxGapSeconds ?? (typeof gapSeconds === 'number' ? gapSeconds : gapSeconds(baseline));
}

/**
 * Returns the violations that affect clients: two writable servers, lost or duplicated writes, or too long a time
 * without writes.
 */
function findDataProblems<S extends DrillBaseline>(
  drill: DrillToJudge<S>,
  { measure, overlap }: DrillMeasurements,
  conditions: BaselineAndLimits<S>,
): readonly string[] {
  const { lost, lostNumbers, duplicated, longestGap } = measure;
  const limit = selectMaxWriteGap(drill, conditions);
  return [
    ...(overlap === undefined ? [] : [`two servers accepted writes at the same time: ${overlap.nodes.join(' and ')}`]),
    ...listTextIf(lost === undefined, 'the client could not read its writes back'),
    ...listTextIf(
      (lost ?? 0) > 0 && !mayLoseCommits(drill, conditions),
      `${String(lost)} acknowledged writes are lost (numbers ${lostNumbers.join(', ')})`,
    ),
    ...listTextIf(duplicated > 0, `${String(duplicated)} writes are in the table twice`),
    ...listTextIf(
      longestGap > limit,
      `clients could not write for ${longestGap.toFixed(1)} s; the limit is ${String(limit)} s`,
    ),
  ];
}

/**
 * Returns how the outcome differs from the expected one: the wrong primary, the wrong reboots, or no return to health.
 */
function findRecoveryProblems<S extends DrillBaseline>(
  { expected }: DrillToJudge<S>,
  { primaryAfter, rebooted, lacks }: DrillMeasurements,
  baseline: S,
): readonly string[] {
  const mustReboot = expected.rebooted(baseline);
  const hasMoved = primaryAfter !== baseline.primary;
  const unexpected = mustReboot === 'any' ? [] : rebooted.filter((node) => !mustReboot.includes(node));
  const missing = mustReboot === 'any' ? [] : mustReboot.filter((node) => !rebooted.includes(node));
  return [
    ...listTextIf(
      expected.primary === 'stays' && hasMoved,
      `the primary had to stay on ${baseline.primary}, but is on ${primaryAfter ?? 'no node'}`,
    ),
    ...listTextIf(expected.primary === 'moves' && !hasMoved, `the primary is still on ${baseline.primary}`),
    ...unexpected.map((node) => `${node} rebooted unexpectedly`),
    ...missing.map((node) => `${node} did not reboot`),
    ...lacks.map((problem) => `no recovery without an administrator: ${problem}`),
  ];
}

function listDrillNotes(
  { measure: { lost = 0, uncertain, uncertainKept }, defaultClients, transfers }: DrillMeasurements,
  mayLose: boolean,
): readonly string[] {
  return [
    ...(defaultClients ? [`clients with default settings: ${describeClientWaits(defaultClients)}`] : []),
    ...(transfers ? [describeTransfers(transfers, mayLose)] : []),
    ...listTextIf(
      lost > 0 && mayLose,
      `${String(lost)} acknowledged writes are lost, as asynchronous replication allows`,
    ),
    ...listTextIf(
      uncertain > 0,
      `writes without an answer: ${String(uncertain)}; of these in the table: ${String(uncertainKept)}`,
    ),
  ];
}

export function buildSkippedDrillResult(
  { name, says }: Pick<DrillToJudge<DrillBaseline>, 'name' | 'says'>,
  verdict: 'refused' | 'not played',
  { because, primary }: { readonly because: string; readonly primary: string },
): DrillResult {
  return { name, says, verdict, because: [because], notes: [], primaryBefore: primary, played: undefined };
}
