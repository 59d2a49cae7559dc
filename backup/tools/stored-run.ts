// Reads a run of segments in cfha's own archive, where any of them may be compressed.
import { join } from 'node:path';
import type { Job } from '../../lib/jobs/job.ts';
import type { SegmentRun } from '../../lib/postgres/wal/segment-runs.ts';
import { copyStoredFile, DamagedFileError, inspectCompressed } from '../../wal/archive-contents/stored-file.ts';
import { nodeFileSystem } from '../../wal/disk.ts';
import { findReplayObstacle, type SegmentDirectory } from './replay-obstacle.ts';
import { readRunInWindows } from './segment-windows.ts';
import type { Damage } from './tool.ts';

/** Returns the first obstacle to a recovery. pg_waldump reads plain segments in place. */
export function checkStoredRun(job: Job, run: SegmentRun, place: SegmentDirectory): Promise<readonly Damage[]> {
  const isPlain = (name: string): boolean =>
    inspectCompressed(nodeFileSystem, join(place.directory, name)) === undefined;
  if (run.names.every(isPlain)) return findReplayObstacle(job, run, place);
  return readRunInWindows(job, run, { ...place, fetch: (name, to) => Promise.resolve(copySegment(name, to, place)) });
}

function copySegment(name: string, to: string, { directory, label }: SegmentDirectory): string | undefined {
  try {
    copyStoredFile(nodeFileSystem, { from: join(directory, name), to, flags: 'wx', sync: false });
    return undefined;
  } catch (error) {
    if (error instanceof DamagedFileError) return `${name} in ${label} is damaged: ${error.reason}`;
    throw error;
  }
}
