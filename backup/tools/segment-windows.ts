// Reads a run of segments that pg_waldump cannot read where they are. The segments are copied into a temporary directory, a few at a time.
import { join } from 'node:path';
import { deleteFile } from '../../lib/host/files/disk.ts';
import type { Job } from '../../lib/jobs/job.ts';
import type { SegmentRun } from '../../lib/postgres/wal/segment-runs.ts';
import { findSegmentStart } from '../rules/coverage.ts';
import { withTemporaryDirectory } from '../work-directory.ts';
import { findReplayObstacle } from './replay-obstacle.ts';
import type { Damage } from './tool.ts';

/** The amount of WAL that lies in the temporary directory at one time. */
const windowBytes = 128 * 1024 ** 2;

type SegmentSource = {
  /** Puts a segment at a path. Returns a sentence if that segment is missing or damaged. */
  readonly fetch: (name: string, path: string) => Promise<string | undefined>;
  /** The name of the archive in messages. */
  readonly label: string;
  readonly segmentBytes: number;
};

/**
 * Returns the first damage in a run. A window starts with the last segment of the previous one, because pg_waldump skips a record that
 * crosses its range.
 */
export function readRunInWindows(job: Job, run: SegmentRun, source: SegmentSource): Promise<readonly Damage[]> {
  const { label, segmentBytes } = source;
  const windowLength = Math.max(2, windowBytes / segmentBytes);
  return withTemporaryDirectory(async (directory) => {
    let [from, copied] = [run.from, 0];
    for (const [index, name] of run.names.entries()) {
      const says = await source.fetch(name, join(directory, name));
      if (says !== undefined) return [{ code: 'BACKUP_DAMAGED', says }];
      const next = run.names[index + 1];
      if (++copied < windowLength && next !== undefined) continue;
      const names = run.names.slice(index + 1 - copied, index + 1);
      const span = { ...run, names, from, to: next === undefined ? run.to : findSegmentStart(next, segmentBytes) };
      const damage = await findReplayObstacle(job, span, { directory, label, segmentBytes });
      if (damage.length > 0) return damage;
      for (const read of names.slice(0, -1)) deleteFile(join(directory, read));
      [from, copied] = [findSegmentStart(name, segmentBytes), 1];
    }
    return [];
  });
}
