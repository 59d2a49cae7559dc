// Tests the WAL in the archive of `cfha wal`. A recovery takes a missing or damaged segment for the end of the WAL, and reports no error.
import { join } from 'node:path';
import { readByteRange } from '../../lib/host/files/bounded-read.ts';
import type { Job } from '../../lib/jobs/job.ts';
import { locateProgram, readLastLines, tryProgram } from '../../lib/jobs/programs.ts';
import {
  findFailedSegment,
  listSegmentRuns,
  readRunArgv,
  type SegmentRun,
} from '../../lib/postgres/wal/segment-runs.ts';
import { readWalHeader, walHeaderBytes } from '../../lib/postgres/wal/wal-header.ts';
import { calculateSegmentNumber } from '../../lib/postgres/wal/wal-names.ts';
import type { Backup } from '../../wal/archive-contents/backups.ts';
import { getWalPosition, listArchive } from '../../wal/archive-contents/listing.ts';
import type { Lineage } from '../rules/target.ts';
import type { Damage } from './tool.ts';

type WalRange = { readonly directory: string; readonly backup: Backup; readonly lineage: Lineage };

/** Reads all WAL from the end of a backup to the last archived segment of a timeline. */
export async function checkArchivedWal(job: Job, { directory, backup, lineage }: WalRange): Promise<readonly Damage[]> {
  const segments = listArchive(directory).files.filter(({ wal }) => wal.kind === 'segment');
  const last = segments.findLast(({ wal }) => wal.timeline === lineage.timeline) ?? segments.at(-1);
  if (last === undefined) return [];
  const header = readWalHeader(
    readByteRange(join(directory, last.name), { from: 0, to: walHeaderBytes }) ?? Buffer.alloc(0),
  );
  if (header === undefined) return [{ code: 'BACKUP_DAMAGED', says: `${last.name} in ${directory} is no WAL segment` }];
  const { segmentBytes, systemId } = header;
  // A timeline without a segment has only just started.
  const end =
    last.wal.timeline === lineage.timeline
      ? (calculateSegmentNumber(getWalPosition(last), segmentBytes) + 1n) * BigInt(segmentBytes)
      : 0n;
  const start = backup.end - (backup.end % BigInt(segmentBytes));
  const archive = { directory, segmentBytes, present: new Set(segments.map(({ name }) => name)) };
  const damage: Damage[] = [];
  for (const run of listSegmentRuns({ ...lineage, systemId, end }, start, segmentBytes))
    damage.push(...(await checkRun(job, run, archive)));
  return damage;
}

type ArchivedSegments = {
  readonly directory: string;
  readonly segmentBytes: number;
  readonly present: ReadonlySet<string>;
};

async function checkRun(
  job: Job,
  run: SegmentRun,
  { directory, segmentBytes, present }: ArchivedSegments,
): Promise<readonly Damage[]> {
  const [missing, ...more] = run.names.filter((name) => !present.has(name));
  if (missing !== undefined)
    return [
      {
        code: 'BACKUP_DAMAGED',
        says: `${directory} lacks ${missing}${more.length > 0 ? ` and ${more.length} later segments` : ''}`,
      },
    ];
  const result = await tryProgram(job, readRunArgv(locateProgram(job, 'pg_waldump'), directory, run));
  if (result.code === 0) return [];
  return [
    {
      code: 'BACKUP_DAMAGED',
      says: `${findFailedSegment(result.stderr, run, segmentBytes)} in ${directory} is damaged: ${readLastLines(result)}`,
    },
  ];
}
