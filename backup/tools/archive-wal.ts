// Checks the archived WAL. A recovery treats a missing or damaged segment as the end of the WAL, and reports no error.
import { join } from 'node:path';
import type { Job } from '../../lib/jobs/job.ts';
import type { SegmentRun } from '../../lib/postgres/wal/segment-runs.ts';
import type { Backup } from '../../wal/archive-contents/backups.ts';
import { listArchive } from '../../wal/archive-contents/listing.ts';
import { readStoredHeader } from '../../wal/archive-contents/stored-file.ts';
import { nodeFileSystem } from '../../wal/disk.ts';
import { describeMissingSegments, findArchiveEnd, listRunsAfter } from '../rules/coverage.ts';
import type { Lineage } from '../rules/target.ts';
import type { SegmentDirectory } from './replay-obstacle.ts';
import { checkStoredRun } from './stored-run.ts';
import type { Damage } from './tool.ts';

type WalSinceBackup = { readonly backup: Backup; readonly lineage: Lineage };

/**
 * Reports missing or damaged segments in the WAL from the end of a backup to the last archived segment of a timeline. Damage is found by
 * reading that WAL with pg_waldump. `label`: the name of the archive in messages.
 */
export async function checkArchivedWal(
  job: Job,
  {
    directory,
    label = directory,
    backup,
    lineage,
  }: WalSinceBackup & { readonly directory: string; readonly label?: string },
): Promise<readonly Damage[]> {
  const segments = listArchive(directory)
    .files.flatMap(({ name, wal }) => (wal.kind === 'segment' ? name : []))
    .sort();
  const last = segments.at(-1);
  if (last === undefined) return [];
  const segmentBytes = readStoredHeader(nodeFileSystem, join(directory, last))?.segmentBytes;
  if (segmentBytes === undefined) return [{ code: 'BACKUP_DAMAGED', says: `${last} in ${label} is not a WAL segment` }];
  const archive = { directory, label, segmentBytes, present: new Set(segments) };
  const damage: Damage[] = [];
  for (const run of listRunsAfter(
    backup,
    { lineage, end: findArchiveEnd({ segments, segmentBytes }, lineage) },
    segmentBytes,
  ))
    damage.push(...(await checkSegmentRun(job, run, archive)));
  return damage;
}

type ArchivedSegments = SegmentDirectory & { readonly present: ReadonlySet<string> };

/** Returns the damage in consecutive segments of one timeline: missing files, or else what stops their replay. */
async function checkSegmentRun(job: Job, run: SegmentRun, archive: ArchivedSegments): Promise<readonly Damage[]> {
  const { label, present } = archive;
  const gap = describeMissingSegments(
    run.names.filter((name) => !present.has(name)),
    label,
  );
  return gap === undefined ? checkStoredRun(job, run, archive) : [{ code: 'BACKUP_DAMAGED', says: gap }];
}
