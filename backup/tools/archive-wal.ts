// Checks the archived WAL. A recovery treats a missing or damaged segment as the end of the WAL, and reports no error.
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { readByteRange } from '../../lib/host/files/bounded-read.ts';
import type { Job } from '../../lib/jobs/job.ts';
import { locateProgram, formatLastOutputLines, runProgram, tryProgram } from '../../lib/jobs/programs.ts';
import {
  findFailedSegment,
  listSegmentRuns,
  verifySegmentRunArgv,
  type SegmentRun,
} from '../../lib/postgres/wal/segment-runs.ts';
import { parseWalHeader, walHeaderBytes } from '../../lib/postgres/wal/wal-header.ts';
import { calculateSegmentNumber, parseWalName } from '../../lib/postgres/wal/wal-names.ts';
import type { Backup } from '../../wal/archive-contents/backups.ts';
import { listArchive } from '../../wal/archive-contents/listing.ts';
import type { Lineage } from '../rules/target.ts';
import { withTemporaryDirectory } from '../work-directory.ts';
import type { BackupTool, Damage } from './tool.ts';

type WalSinceBackup = { readonly backup: Backup; readonly lineage: Lineage };

/**
 * Reports missing or damaged segments in the WAL from the end of a backup to the last archived segment of a timeline. Damage is found by
 * reading that WAL with pg_waldump. `label`: the name of the archive in messages.
 */
export async function checkArchivedWal(
  job: Job,
  { directory, label = directory, ...range }: WalSinceBackup & { readonly directory: string; readonly label?: string },
): Promise<readonly Damage[]> {
  const names = listArchive(directory).files.flatMap(({ name, wal }) => (wal.kind === 'segment' ? name : []));
  const last = findLastSegment(names, range.lineage) ?? names.at(-1);
  if (last === undefined) return [];
  const segmentBytes = readSegmentSize(join(directory, last));
  if (segmentBytes === undefined) return [{ code: 'BACKUP_DAMAGED', says: `${last} in ${label} is not a WAL segment` }];
  const archive = { directory, label, segmentBytes, present: new Set(names) };
  const damage: Damage[] = [];
  for (const run of listNeededSegmentRuns(names, range, segmentBytes))
    damage.push(...(await checkSegmentRun(job, run, archive)));
  return damage;
}

/** Returns the segment size in bytes from the header of a WAL file; undefined if the file is missing or is not a segment. */
const readSegmentSize = (path: string): number | undefined =>
  parseWalHeader(readByteRange(path, { from: 0, to: walHeaderBytes }) ?? Buffer.alloc(0))?.segmentBytes;

/**
 * How long to wait before a missing segment is looked for again. A tool that archives in parallel can store a later segment shortly before
 * an earlier one.
 */
const gapRecheckDelayMs = 5000;

/** Access to the WAL archive of pgBackRest or Barman. `listFiles` returns the paths of the archived files. */
type ToolArchive = Pick<BackupTool, 'fetchWalArgv'> & { readonly listFiles: () => Promise<readonly string[]> };

/** pgBackRest appends a checksum to the name of a segment. Both pgBackRest and Barman append the suffix of the compression format. */
const segmentSuffixPattern = /(-[\da-f]{40})?(\.(gz|bz2|lz4|zst|xz))?$/;

/**
 * Finds missing segments in the archive of pgBackRest or Barman. The function queries no PostgreSQL server, because none may be running
 * during a restore.
 */
export async function findMissingSegments(
  job: Job,
  range: WalSinceBackup,
  { listFiles, fetchWalArgv }: ToolArchive,
): Promise<readonly Damage[]> {
  const listNames = async () =>
    (await listFiles())
      .map((path) => basename(path).replace(segmentSuffixPattern, ''))
      .filter((name) => parseWalName(name)?.kind === 'segment')
      .sort();
  const names = await listNames();
  const last = findLastSegment(names, range.lineage) ?? names.at(-1);
  if (last === undefined) return [{ code: 'BACKUP_DAMAGED', says: 'the archive has no WAL segment' }];
  const segmentBytes = await withTemporaryDirectory(async (folder) => {
    await runProgram(job, fetchWalArgv(last, join(folder, last), job.settings.data));
    return readSegmentSize(join(folder, last));
  });
  if (segmentBytes === undefined)
    return [{ code: 'BACKUP_DAMAGED', says: `${last} in the archive is not a WAL segment` }];
  const needed = listNeededSegmentRuns(names, range, segmentBytes).flatMap((run) => run.names);
  if (describeMissingSegments(needed, new Set(names), 'the archive').length === 0) return [];
  await sleep(gapRecheckDelayMs);
  return describeMissingSegments(needed, new Set(await listNames()), 'the archive');
}

const findLastSegment = (names: readonly string[], { timeline }: Lineage): string | undefined =>
  names.findLast((name) => parseWalName(name)?.timeline === timeline);

/** Returns the segments from the end of a backup to the last archived segment of the timeline. `names` must be sorted. */
function listNeededSegmentRuns(
  names: readonly string[],
  { backup, lineage }: WalSinceBackup,
  segmentBytes: number,
): readonly SegmentRun[] {
  const [last, size] = [findLastSegment(names, lineage), BigInt(segmentBytes)];
  // A timeline without an archived segment has only just started, so the end is set to 0, and none of its segments counts as missing.
  const end = last === undefined ? 0n : (calculateSegmentNumber(last.slice(8), segmentBytes) + 1n) * size;
  return listSegmentRuns({ ...lineage, systemId: '', end }, backup.end - (backup.end % size), segmentBytes);
}

function describeMissingSegments(
  needed: readonly string[],
  present: ReadonlySet<string>,
  place: string,
): readonly Damage[] {
  const [missing, ...more] = needed.filter((name) => !present.has(name));
  const rest = more.length > 0 ? ` and ${more.length} later segments` : '';
  return missing === undefined ? [] : [{ code: 'BACKUP_DAMAGED', says: `${place} lacks ${missing}${rest}` }];
}

type ArchivedSegments = {
  readonly directory: string;
  readonly label: string;
  readonly segmentBytes: number;
  readonly present: ReadonlySet<string>;
};

/** Returns the damage in consecutive segments of one timeline: missing files, or else the record at which pg_waldump fails. */
async function checkSegmentRun(
  job: Job,
  run: SegmentRun,
  { directory, label, segmentBytes, present }: ArchivedSegments,
): Promise<readonly Damage[]> {
  const gap = describeMissingSegments(run.names, present, label);
  if (gap.length > 0) return gap;
  const result = await tryProgram(job, verifySegmentRunArgv(locateProgram(job, 'pg_waldump'), directory, run));
  if (result.code === 0) return [];
  return [
    {
      code: 'BACKUP_DAMAGED',
      says: `${findFailedSegment(result.stderr, run, segmentBytes)} in ${label} is damaged: ${formatLastOutputLines(result)}`,
    },
  ];
}
