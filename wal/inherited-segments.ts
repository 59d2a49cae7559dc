// Closes the gap that a failover leaves in the archive. A standby marks each streamed segment as archived (`.done`), and so would not
// archive it after a promotion. But the former primary may have failed before it archived that segment. PostgreSQL: walreceiver.c,
// XLogArchiveForceDone.
import { dirname, join } from 'node:path';
import { buildSegmentName, parseHistoryFile, type EarlierTimeline } from '../lib/postgres/wal/timeline-history.ts';
import { parseWalName } from '../lib/postgres/wal/wal-names.ts';
import { readFileSize, type FileSystem } from './disk.ts';
import { getErrorCode } from './outcome.ts';

/**
 * Finds segments of earlier timelines in pg_wal that the archive lacks, and marks them `.ready` so that PostgreSQL archives them.
 * PostgreSQL then also retains these segments while the archive is unavailable. `history`: the path of the new timeline's history file in
 * pg_wal. A promoted server archives that file before any segment.
 */
export function queueInheritedSegments(history: string, archive: string, disk: FileSystem): void {
  const wal = dirname(history);
  const status = join(wal, 'archive_status');
  if (!disk.existsSync(status)) return;
  const ancestors = parseHistoryFile(disk.readFileSync(history, 'utf8'));
  for (const name of disk.readdirSync(status).flatMap((one) => /^(\w{24})\.done$/.exec(one)?.[1] ?? []))
    try {
      if (
        isSegmentBeforePromotion(name, readFileSize(disk, join(wal, name)), ancestors) &&
        !disk.existsSync(join(archive, name))
      )
        disk.renameSync(join(status, `${name}.done`), join(status, `${name}.ready`));
    } catch (error) {
      if (getErrorCode(error) !== 'ENOENT') throw error; // a checkpoint has removed the segment
    }
}

/**
 * Returns true if a segment of an earlier timeline lies completely before the promotion that ended the segment's timeline. The segment in
 * which the promotion happened is archived under the new timeline's name.
 */
function isSegmentBeforePromotion(name: string, bytes: number, ancestors: readonly EarlierTimeline[]): boolean {
  const ancestor = ancestors.find(({ timeline }) => timeline === parseWalName(name)?.timeline);
  return ancestor !== undefined && bytes > 0 && name < buildSegmentName(ancestor.timeline, ancestor.until, bytes);
}
