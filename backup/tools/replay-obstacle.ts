// Reads WAL segments, and finds what would stop a recovery: a wrong size or header, a damaged record, or a period
// without complete WAL.
import { readSync, statSync } from 'node:fs';
import { withRegularFile } from '../../lib/host/files/bounded-read.ts';
import { isExecutableFile } from '../../lib/host/files/disk.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Job } from '../../lib/jobs/job.ts';
import { formatLastOutputLines, locateProgram, tryProgram } from '../../lib/jobs/programs.ts';
import { findFailedSegment, findMinimalWalArgv, type SegmentRun } from '../../lib/postgres/wal/segment-runs.ts';
import { findSegmentStart } from '../rules/coverage.ts';
import { readSegmentHeader } from '../wal-survey.ts';

/** `label`: the name of the archive in messages. */
export type WalOrigin = { readonly label: string; readonly segmentBytes: number; readonly systemId: string };

/** `isLast`: no later segment is read. */
type SegmentFile = { readonly name: string; readonly path: string; readonly isLast: boolean };

/** Returns what a recovery refuses in a segment, although pg_waldump accepts it. */
export function findFileObstacle(segment: SegmentFile, { segmentBytes, systemId }: WalOrigin): string | undefined {
  const { size } = statSync(segment.path);
  if (size !== segmentBytes) return `it has ${size} bytes instead of ${segmentBytes}`;
  const header = readSegmentHeader(segment.path);
  if (header?.segmentBytes !== segmentBytes) return 'it has no valid header';
  if (header.systemId !== systemId)
    return `it is WAL of system ${header.systemId}, but other files are of system ${systemId}`;
  return segment.isLast && hasPageOfLaterTimeline(segment, segmentBytes) ? 'a page names a later timeline' : undefined;
}

const pageBytes = 8192;

/**
 * No checksum covers the timeline in the header of a page. pg_waldump notices a higher one only at the following page.
 */
function hasPageOfLaterTimeline({ name, path }: SegmentFile, segmentBytes: number): boolean {
  const [header, start] = [Buffer.alloc(16), findSegmentStart(name, segmentBytes)];
  return withRegularFile(path, (file) => {
    for (let at = 0; at < segmentBytes; at += pageBytes) {
      readSync(file, header, { position: at });
      if (header.readBigUInt64LE(8) !== start + BigInt(at)) return false;
      if (header.readUInt32LE(4) > parseInt(name.slice(0, 8), 16)) return true;
    }
    return false;
  });
}

/** Reads the records of a run. The segments lie in `directory`, under the names of the run's timeline. */
export async function findRecordObstacle(
  job: Job,
  run: SegmentRun,
  { directory, label, segmentBytes }: WalOrigin & { readonly directory: string },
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
  const failed = findFailedSegment(result.stderr, run, segmentBytes);
  const name = run.names.find((one) => one.endsWith(failed.slice(8))) ?? failed;
  return `${name} in ${label} is damaged: ${formatLastOutputLines(result)}`;
}
