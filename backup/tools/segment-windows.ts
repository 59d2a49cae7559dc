// Reads consecutive WAL as a recovery does. The segments pass through a temporary directory, a few at a time.
// pg_waldump follows one timeline only, so there all segments have the names of the last timeline. Thus it also reads a
// record that crosses into a timeline's first segment.
import { readSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { readByteRange, withRegularFile } from '../../lib/host/files/bounded-read.ts';
import { deleteFile, isExecutableFile } from '../../lib/host/files/disk.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Job } from '../../lib/jobs/job.ts';
import { formatLastOutputLines, locateProgram, tryProgram } from '../../lib/jobs/programs.ts';
import { type SegmentRun, findFailedSegment, findMinimalWalArgv } from '../../lib/postgres/wal/segment-runs.ts';
import { buildSegmentName } from '../../lib/postgres/wal/timeline-history.ts';
import { findSegmentStart } from '../rules/coverage.ts';
import { readSegmentHeader } from '../wal-survey.ts';
import { withTemporaryDirectory } from '../work-directory.ts';
import { catchToolError, ToolError } from './external/program.ts';

/** The amount of new WAL that one call of pg_waldump reads. */
const windowBytes = 128 * 1024 ** 2;

/** `label`: the name of the archive in messages. */
type WalOrigin = { readonly label: string; readonly segmentBytes: number; readonly systemId: string };

/** `isLast`: no later segment is read. */
type SegmentFile = { readonly name: string; readonly path: string; readonly isLast: boolean };

/** Returns what a recovery refuses in a segment, although pg_waldump accepts it. */
function findFileObstacle(segment: SegmentFile, { segmentBytes, systemId }: WalOrigin): string | undefined {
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
  const header = Buffer.alloc(16);
  const start = findSegmentStart(name, segmentBytes);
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
async function findRecordObstacle(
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

type SegmentSource = WalOrigin & {
  /**
   * Puts a segment, or a link to it, at a path. Returns false if the segment is missing, and throws `ToolError` if it
   * is unreadable.
   */
  readonly fetch: (name: string, path: string) => Promise<boolean>;
};

/**
 * Returns a sentence about the first thing that would stop a recovery. `runs`: each starts where the one before it
 * ends.
 */
export async function findReplayObstacle(
  job: Job,
  runs: readonly SegmentRun[],
  source: SegmentSource,
): Promise<string | undefined> {
  const first = runs[0];
  const last = runs.at(-1);
  if (first === undefined || last === undefined) return undefined;
  const whole = { ...last, from: first.from, names: runs.flatMap(({ names }) => names) };
  const found = await catchToolError(
    withTemporaryDirectory((directory) => readWindows(job, whole, { ...source, directory })),
  );
  return found instanceof ToolError ? found.message : found;
}

type Reading = SegmentSource & { readonly directory: string };

/**
 * pg_waldump skips a record that crosses either end of its range, and fails on a range without a whole record. So a
 * window begins with the last two segments of the previous one in which a record starts.
 */
async function readWindows(job: Job, whole: SegmentRun, reading: Reading): Promise<string | undefined> {
  const { directory, segmentBytes } = reading;
  const startOf = (name: string) => findSegmentStart(name, segmentBytes);
  const locate = (name: string): string =>
    join(directory, buildSegmentName(whole.timeline, startOf(name), segmentBytes));
  const waiting = [...whole.names];
  let window: SegmentRun = { ...whole, names: [] };
  for (;;) {
    const added = waiting.splice(0, Math.ceil(windowBytes / segmentBytes));
    for (const name of added)
      await provideSegment({ name, path: locate(name), isLast: name === whole.names.at(-1) }, reading);
    const names = [...window.names, ...added];
    const [next] = waiting;
    window = { ...window, names };
    if (next === undefined) return findRecordObstacle(job, window, reading);
    const overlap = names
      .slice(1)
      .filter((name) => hasRecordStart(locate(name), segmentBytes))
      .at(-2);
    if (overlap === undefined) continue;
    const obstacle = await findRecordObstacle(job, { ...window, to: startOf(next) }, reading);
    if (obstacle !== undefined) return obstacle;
    for (const name of names.splice(0, names.indexOf(overlap))) deleteFile(locate(name));
    window = { ...whole, names, from: startOf(overlap) };
  }
}

async function provideSegment(segment: Parameters<typeof findFileObstacle>[0], source: SegmentSource): Promise<void> {
  const { name, path } = segment;
  if (!(await source.fetch(name, path))) throw new ToolError(`${source.label} lacks ${name}`);
  const obstacle = findFileObstacle(segment, source);
  if (obstacle !== undefined) throw new ToolError(`${name} in ${source.label} is damaged: ${obstacle}`);
}

/**
 * The header has the length of the record's rest that continues here (xlp_rem_len). The margin is for the headers of
 * the pages.
 */
const hasRecordStart = (path: string, segmentBytes: number): boolean =>
  (readByteRange(path, { from: 16, to: 20 })?.readUInt32LE() ?? 0) < 0.95 * segmentBytes;
