// Closes the gap that a failover leaves in the archive. A standby marks each streamed segment as archived (`.done`),
// and so would not archive it after a promotion. But the former primary may have failed before it archived that
// segment. PostgreSQL: walreceiver.c, XLogArchiveForceDone.
import { dirname, join } from 'node:path';
import { buildSegmentName, type EarlierTimeline } from '../../lib/postgres/wal/timeline-history.ts';
import { parseWalName } from '../../lib/postgres/wal/wal-names.ts';
import { parseAncestors } from './archive-contents/lineage.ts';
import { readFileSize, readSmallText, type FileSystem } from './disk.ts';
import { getErrorCode } from '../../lib/host/system-error.ts';
import { formatError } from './outcome.ts';

/**
 * Finds segments of earlier timelines in pg_wal that the archive lacks, and marks them `.ready` so that PostgreSQL
 * archives them. PostgreSQL then also retains these segments while the archive is unavailable. `history`: the path of
 * the new timeline's history file in pg_wal. A promoted server archives that file before any segment. Returns a warning
 * instead of throwing: after a failure PostgreSQL would retry the history file for ever, and archive nothing else.
 */
export function queueInheritedSegments(history: string, archive: string, disk: FileSystem): string | undefined {
  const wal = dirname(history);
  if (!disk.existsSync(join(wal, 'archive_status'))) return undefined;
  try {
    const ancestors = parseAncestors(readSmallText(disk, history));
    if (ancestors === undefined)
      return 'archived, but it is no valid timeline history, so no restore can reach this timeline from an earlier one. Take a new base backup';
    const names = disk
      .readdirSync(join(wal, 'archive_status'))
      .flatMap((one) => /^(\w{24})\.done$/.exec(one)?.[1] ?? []);
    const [failure] = names.flatMap((name) => queueSegment({ wal, archive, name }, ancestors, disk) ?? []);
    return failure && formatQueueWarning(failure);
  } catch (error) {
    return formatQueueWarning(formatError(error));
  }
}

const formatQueueWarning = (failure: string): string =>
  `archived, but the archive may lack segments of the former primary (${failure}). Run cfha wal status`;

/** Marks a segment `.ready` if it is inherited and missing in the archive. Returns why that has failed. */
function queueSegment(
  { wal, archive, name }: { readonly wal: string; readonly archive: string; readonly name: string },
  ancestors: readonly EarlierTimeline[],
  disk: FileSystem,
): string | undefined {
  const status = join(wal, 'archive_status', name);
  try {
    const isInherited = isSegmentBeforePromotion(name, readFileSize(disk, join(wal, name)), ancestors);
    if (isInherited && !disk.existsSync(join(archive, name))) disk.renameSync(`${status}.done`, `${status}.ready`);
    return undefined;
  } catch (error) {
    return getErrorCode(error) === 'ENOENT' ? undefined : formatError(error); // a checkpoint has removed the segment
  }
}

/**
 * Returns true if a segment of an earlier timeline lies completely before the promotion that ended the segment's
 * timeline. The segment in which the promotion happened is archived under the new timeline's name.
 */
function isSegmentBeforePromotion(name: string, bytes: number, ancestors: readonly EarlierTimeline[]): boolean {
  const ancestor = ancestors.find(({ timeline }) => timeline === parseWalName(name)?.timeline);
  return ancestor !== undefined && bytes > 0 && name < buildSegmentName(ancestor.timeline, ancestor.until, bytes);
}
