// What a client's run of inserts amounts to.
import { findWriteGaps, msToSeconds, measureLongestGap, type WriteGap } from '../../../../verify/measure/gaps.ts';
import type { ListsReport } from '../../lists/judge.ts';
import { secondsWithoutStalls, type Beat } from './stalls.ts';

export type Report = Readonly<{
  acknowledged: number;
  missing: number;
  missingNumbers: readonly number[];
  unknown: number;
  gaps: readonly WriteGap[];
  longestGap: number;
  /** The longest gap without the time in which the whole machine stood still: what the cluster answers for. */
  longestOwnGap: number;
  /**
   * The longest gap between the inserts that are still in the table: an outage, plus the time of the inserts that it
   * has lost.
   */
  longestGapInTable: number;
  seconds: number;
  /** If it kept lists beside its inserts. */
  lists?: ListsReport;
}>;

/** `acknowledgedAt`: for each acknowledged number, when; in milliseconds of the run. */
export type Run = Readonly<{
  acknowledgedAt: ReadonlyMap<number, number>;
  unknown: number;
  present: ReadonlySet<number>;
  endMs: number;
  beats: readonly Beat[];
}>;

export function reportOf(run: Run): Report {
  const missing = [...run.acknowledgedAt.keys()].filter((n) => !run.present.has(n));
  const times = [...run.acknowledgedAt.values()];
  const timesInTable = [...run.acknowledgedAt].flatMap(([n, at]) => (run.present.has(n) ? [at] : []));
  const gaps = findWriteGaps(times, run.endMs);
  const longest = measureLongestGap(times, run.endMs);
  return {
    acknowledged: run.acknowledgedAt.size,
    missing: missing.length,
    missingNumbers: missing.slice(0, 20),
    unknown: run.unknown,
    gaps,
    longestGap: longest,
    longestOwnGap: gaps.length === 0 ? longest : Math.max(...gaps.map((gap) => secondsWithoutStalls(gap, run.beats))),
    longestGapInTable: measureLongestGap(timesInTable, run.endMs),
    seconds: msToSeconds(run.endMs),
  };
}

export function reportText(report: Report): string {
  const lines = report.gaps.map(
    (gap) => `  ${gap.seconds.toFixed(1)} s without an insert, ${gap.at.toFixed(1)} s after the start`,
  );
  const numbers = report.missing > 0 ? ` (${report.missingNumbers.join(', ')}${report.missing > 20 ? ', …' : ''})` : '';
  return [
    `${report.seconds.toFixed(1)} s: ${report.acknowledged} inserts acknowledged, ${report.missing} of them missing${numbers}, ${report.unknown} unknown`,
    `longest gap ${report.longestGap.toFixed(1)} s; gaps over 0.3 s: ${report.gaps.length || 'none'}`,
    ...lines,
  ].join('\n');
}
