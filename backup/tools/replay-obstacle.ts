// Reads WAL segments, and finds what would stop a recovery: a file of the wrong size, a damaged record, or a period without complete WAL.
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { isExecutableFile } from '../../lib/host/files/disk.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Job } from '../../lib/jobs/job.ts';
import { formatLastOutputLines, locateProgram, tryProgram } from '../../lib/jobs/programs.ts';
import { findFailedSegment, findMinimalWalArgv, type SegmentRun } from '../../lib/postgres/wal/segment-runs.ts';
import type { Damage } from './tool.ts';

/** `label`: the name of the archive in messages. */
export type SegmentDirectory = { readonly directory: string; readonly label: string; readonly segmentBytes: number };

/** Returns the first obstacle in a run whose segments all lie in a directory. */
export async function findReplayObstacle(
  job: Job,
  run: SegmentRun,
  place: SegmentDirectory,
): Promise<readonly Damage[]> {
  const says = findWrongSize(run, place) ?? (await readRecords(job, run, place));
  return says === undefined ? [] : [{ code: 'BACKUP_DAMAGED', says }];
}

/** pg_waldump does not read the rest of a segment after a switch, but a recovery refuses a file of another size. */
function findWrongSize(
  { names }: SegmentRun,
  { directory, label, segmentBytes }: SegmentDirectory,
): string | undefined {
  for (const name of names) {
    const { size } = statSync(join(directory, name));
    if (size !== segmentBytes) return `${name} in ${label} is damaged: it has ${size} bytes instead of ${segmentBytes}`;
  }
  return undefined;
}

async function readRecords(
  job: Job,
  run: SegmentRun,
  { directory, label, segmentBytes }: SegmentDirectory,
): Promise<string | undefined> {
  const waldump = locateProgram(job, 'pg_waldump');
  if (!isExecutableFile(waldump))
    throw new OperationalError(`${waldump}: this program is missing. Install its package`);
  const result = await tryProgram(job, findMinimalWalArgv(waldump, directory, run));
  const [, lsn] = /lsn: (\S+),/.exec(result.stdout) ?? [];
  if (lsn !== undefined)
    return `the WAL in ${label} lacks changes from LSN ${lsn} on, because the server ran with wal_level = minimal`;
  if (result.code === 0) return undefined;
  if (result.code !== 1)
    throw new OperationalError(
      `pg_waldump has ended with exit code ${String(result.code)}: ${formatLastOutputLines(result)}`,
    );
  return `${findFailedSegment(result.stderr, run, segmentBytes)} in ${label} is damaged: ${formatLastOutputLines(result)}`;
}
