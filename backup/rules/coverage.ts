// Decides from the names of the archived segments what a restore can reach along a timeline's history.
import type { Lsn } from '../../lib/postgres/wal/lsn.ts';
import { listSegmentRuns, type SegmentRun } from '../../lib/postgres/wal/segment-runs.ts';
import { buildSegmentName, findTimelineAt } from '../../lib/postgres/wal/timeline-history.ts';
import { calculateSegmentNumber } from '../../lib/postgres/wal/wal-names.ts';
import type { Lineage, StoreBackup } from './target.ts';

/** `segments`: the sorted names of all archived segments, of all timelines. */
export type ArchivedWal = { readonly segments: readonly string[]; readonly segmentBytes: number };

/** Returns the LSN at which a segment starts. */
export const findSegmentStart = (name: string, segmentBytes: number): Lsn =>
  calculateSegmentNumber(name.slice(8, 24), segmentBytes) * BigInt(segmentBytes);

/**
 * Returns the name of the segment that a recovery reads for an LSN. The segment in which a timeline starts belongs to
 * that timeline.
 */
export function nameSegmentAt(lineage: Lineage, at: Lsn, segmentBytes: number): string {
  const size = BigInt(segmentBytes);
  const lastByte = at - (at % size) + size - 1n;
  return buildSegmentName(findTimelineAt({ ...lineage, systemId: '', end: lastByte + 1n }, lastByte), at, segmentBytes);
}

/** Returns true if a recovery along the history reads this segment. */
export const isInHistory = (name: string, lineage: Lineage, segmentBytes: number): boolean =>
  nameSegmentAt(lineage, findSegmentStart(name, segmentBytes), segmentBytes) === name;

/** Returns the LSN after the last archived segment of a history; 0 if there is no such segment. */
export function findArchiveEnd({ segments, segmentBytes }: ArchivedWal, lineage: Lineage): Lsn {
  const last = segments.findLast((name) => isInHistory(name, lineage, segmentBytes));
  return last === undefined ? 0n : findSegmentStart(last, segmentBytes) + BigInt(segmentBytes);
}

/** Returns the segments that a recovery from a backup reads up to the LSN `end`, grouped by timeline. */
export function listRunsAfter(
  backup: StoreBackup,
  { lineage, end }: { readonly lineage: Lineage; readonly end: Lsn },
  segmentBytes: number,
): readonly SegmentRun[] {
  const first = backup.start ?? backup.end;
  const start = first - (first % BigInt(segmentBytes));
  const ancestors = lineage.ancestors.filter(({ until }) => until < end);
  const { timeline } = lineage.ancestors[ancestors.length] ?? lineage;
  return listSegmentRuns({ timeline, ancestors, systemId: '', end }, start, segmentBytes);
}

function listMissingUntil(
  wal: ArchivedWal,
  backup: StoreBackup,
  reach: Parameters<typeof listRunsAfter>[1],
): readonly string[] {
  const present = new Set(wal.segments);
  return listRunsAfter(backup, reach, wal.segmentBytes).flatMap(({ names }) =>
    names.filter((name) => !present.has(name)),
  );
}

/** Returns the segments that the archive lacks between a backup and the archive's end. */
export const listMissingSegments = (wal: ArchivedWal, backup: StoreBackup, lineage: Lineage): readonly string[] =>
  listMissingUntil(wal, backup, { lineage, end: findArchiveEnd(wal, lineage) });

/**
 * Returns the segments after a backup that former primaries have not archived. The present primary starts with that of
 * its promotion.
 */
export function listFailoverGap(wal: ArchivedWal, backup: StoreBackup, lineage: Lineage): readonly string[] {
  const promotion = lineage.ancestors.at(-1)?.until ?? 0n;
  return listMissingUntil(wal, backup, { lineage, end: promotion - (promotion % BigInt(wal.segmentBytes)) });
}

/** Returns a sentence about missing segments; undefined if none is missing. `place`: the name of the archive. */
export function describeMissingSegments([first, ...more]: readonly string[], place: string): string | undefined {
  return first && `${place} lacks ${first}${more.length > 0 ? ` and ${more.length} later segments` : ''}`;
}
