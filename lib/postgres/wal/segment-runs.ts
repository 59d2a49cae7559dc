// Lists the WAL segments that a recovery reads between two LSNs, and builds the command that tests them. Pure.
import type { Argv } from '../../host/processes/exec.ts';
import { formatLsn, parseLsn, type Lsn } from './lsn.ts';
import { buildSegmentName, listSpansAfter, type TimelineHistory, type WalSpan } from './timeline-history.ts';

/** WAL whose files all have the name of one timeline. */
export type SegmentRun = WalSpan & { readonly names: readonly string[] };

/**
 * Returns the runs from an LSN to the end of a history. The segment with a promotion belongs to the new timeline: the promotion has copied
 * it, and the former primary may never have archived its own.
 */
export function listSegmentRuns(history: TimelineHistory, start: Lsn, segmentBytes: number): readonly SegmentRun[] {
  const size = BigInt(segmentBytes);
  const roundDown = (at: Lsn): Lsn => at - (at % size);
  return listSpansAfter(history, start).flatMap((span) => {
    const { timeline } = span;
    const from = roundDown(span.from) > start ? roundDown(span.from) : start;
    const to = timeline === history.timeline ? span.to : roundDown(span.to);
    const length = Number((to - roundDown(from) + size - 1n) / size);
    const names = Array.from({ length }, (_, n) => buildSegmentName(timeline, from + BigInt(n) * size, segmentBytes));
    return from < to ? { timeline, from, to, names } : [];
  });
}

/** Returns the command that compares each record of a run with its checksum. */
export function readRunArgv(waldump: string, directory: string, { timeline, from, to }: WalSpan): Argv {
  return [
    waldump,
    '--quiet',
    `--path=${directory}`,
    `--timeline=${timeline}`,
    `--start=${formatLsn(from)}`,
    `--end=${formatLsn(to)}`,
  ];
}

/** Returns the name of the segment at which that command has failed, by the last LSN of its error. */
export function findFailedSegment(stderr: string, { timeline, from }: WalSpan, segmentBytes: number): string {
  const at = parseLsn(stderr.match(/\b[\dA-F]+\/[\dA-F]+\b/g)?.at(-1) ?? '') ?? from;
  return /\b[\dA-F]{24}\b/.exec(stderr)?.[0] ?? buildSegmentName(timeline, at, segmentBytes);
}
