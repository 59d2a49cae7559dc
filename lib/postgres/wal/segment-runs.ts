// Lists the WAL segments that a recovery reads between two LSNs, and builds the command that verifies their checksums.
// The functions do no I/O.
import type { Argv } from '../../host/processes/exec.ts';
import { formatLsn, parseLsn, type Lsn } from './lsn.ts';
import { buildSegmentName, listSpansAfter, type TimelineHistory, type WalSpan } from './timeline-history.ts';

/** A range of WAL, and the names of its segments, which are all on one timeline. */
export type SegmentRun = WalSpan & { readonly names: readonly string[] };

/**
 * Returns the segments from an LSN to the end of a timeline history, grouped by timeline. The segment in which a
 * promotion happened is listed under the new timeline. The promotion copies that segment to the new timeline, and the
 * former primary may never have archived the old timeline's file.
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

/** Returns the pg_waldump command that verifies the checksum of each WAL record in a range. */
export function verifySegmentRunArgv(waldump: string, directory: string, span: WalSpan): Argv {
  return [waldump, '--quiet', ...listRangeOptions(directory, span)];
}

/** The resource manager XLOG also logs page images, whose lines would exceed the limit of a program's output. */
const minimalWalFilter = `"$0" "$@" | sed -n '/PARAMETER_CHANGE.* wal_level=minimal/p'`;

/**
 * Like `verifySegmentRunArgv`, but the command also prints each record of a server's start with wal_level = minimal.
 */
export function findMinimalWalArgv(waldump: string, directory: string, span: WalSpan): Argv {
  return [
    'bash',
    '--norc',
    '-o',
    'pipefail',
    '-c',
    minimalWalFilter,
    waldump,
    '--rmgr=XLOG',
    ...listRangeOptions(directory, span),
  ];
}

function listRangeOptions(directory: string, { timeline, from, to }: WalSpan): readonly string[] {
  return [`--path=${directory}`, `--timeline=${timeline}`, `--start=${formatLsn(from)}`, `--end=${formatLsn(to)}`];
}

/**
 * Returns the name of the segment at which pg_waldump has failed, from the segment name or the last LSN in its error
 * message.
 */
export function findFailedSegment(stderr: string, { timeline, from }: WalSpan, segmentBytes: number): string {
  const at = parseLsn(stderr.match(/\b[\dA-F]+\/[\dA-F]+\b/g)?.at(-1) ?? '') ?? from;
  return /\b[\dA-F]{24}\b/.exec(stderr)?.[0] ?? buildSegmentName(timeline, at, segmentBytes);
}
