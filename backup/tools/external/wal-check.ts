// Checks the WAL in the archive of pgBackRest or Barman: finds missing segments, and reads each record of the others with pg_waldump. No
// PostgreSQL server is queried, because none may be running during a restore.
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { deleteFile, replaceFile } from '../../../lib/host/files/disk.ts';
import { getOwnIdentity } from '../../../lib/host/identity.ts';
import type { Job } from '../../../lib/jobs/job.ts';
import { formatLastOutputLines, locateProgram, tryProgram } from '../../../lib/jobs/programs.ts';
import type { Lsn } from '../../../lib/postgres/wal/lsn.ts';
import {
  findFailedSegment,
  listSegmentRuns,
  verifySegmentRunArgv,
  type SegmentRun,
} from '../../../lib/postgres/wal/segment-runs.ts';
import { parseWalHeader } from '../../../lib/postgres/wal/wal-header.ts';
import { calculateSegmentNumber, parseWalName } from '../../../lib/postgres/wal/wal-names.ts';
import type { Backup } from '../../../wal/archive-contents/backups.ts';
import type { Lineage } from '../../rules/target.ts';
import { withTemporaryDirectory } from '../../work-directory.ts';
import type { Damage } from '../tool.ts';
import { catchToolError, ToolError } from './program.ts';

export type ToolArchive = {
  /** Returns the sorted names of the archived segments and history files. */
  readonly list: () => Promise<readonly string[]>;
  /** Returns the content of a file; undefined only if the archive lacks it. Throws `ToolError` if the file cannot be read. */
  readonly read: (name: string) => Promise<Buffer | undefined>;
};

/** `start`: the first LSN that a recovery from the backup reads. These tools keep the WAL from there to `end` only in the archive. */
export type ToolBackup = Backup & { readonly start: Lsn };

export const buildDamage = (says: string): Damage => ({ code: 'BACKUP_DAMAGED', says });

/** Returns the names of segments and history files among `names`: sorted, and each name once. */
export const selectWalNames = (names: readonly string[]): readonly string[] =>
  [...new Set(names)].filter((name) => ['segment', 'history'].includes(parseWalName(name)?.kind ?? '')).sort();

/** Copies an archived file to `path`. Returns false only if the archive lacks the file. */
export async function copyArchivedFile(archive: ToolArchive, name: string, path: string): Promise<boolean> {
  const bytes = await catchToolError(archive.read(name));
  if (bytes instanceof ToolError) throw new ToolError(`${name} in the archive cannot be read: ${bytes.message}`);
  if (bytes !== undefined) replaceFile(path, bytes, { ...getOwnIdentity(), mode: 0o600 });
  return bytes !== undefined;
}

/** A tool that archives in parallel can store a later segment shortly before an earlier one. */
const gapRecheckDelayMs = 5000;

/** Returns the damage if `list` lacks some of the `needed` segments, also after a short wait. `place`: the archive's name in messages. */
export async function findGap(
  needed: readonly string[],
  list: () => Promise<readonly string[]>,
  place: string,
): Promise<readonly Damage[]> {
  const listMissing = async () => [...new Set(needed).difference(new Set(await list()))];
  if ((await listMissing()).length === 0) return [];
  await sleep(gapRecheckDelayMs);
  const [first, ...more] = await listMissing();
  const rest = more.length > 0 ? ` and ${more.length} later segments` : '';
  return first === undefined ? [] : [buildDamage(`${place} lacks ${first}${rest}`)];
}

type WalRange = { readonly backup: Backup; readonly backups: readonly ToolBackup[]; readonly lineage: Lineage };

/** Checks the WAL from the start of `backup` to the timeline's last archived segment, and at least to the end of each of `backups`. */
export async function checkToolWal(job: Job, archive: ToolArchive, range: WalRange): Promise<readonly Damage[]> {
  const names = (await archive.list()).filter((name) => parseWalName(name)?.kind === 'segment');
  const segmentBytes = await readSegmentSize(archive, names);
  if (typeof segmentBytes !== 'number') return [segmentBytes];
  const runs = listNeededRuns(names, range, segmentBytes);
  const needed = runs.flatMap((run) => run.names);
  const damage = [...(await findGap(needed, archive.list, 'the archive'))];
  if (damage.length > 0) return damage;
  for (const run of runs) {
    const found = await catchToolError(
      withTemporaryDirectory((folder) => readRun(job, run, { archive, folder, segmentBytes })),
    );
    if (found instanceof ToolError) damage.push(buildDamage(found.message));
  }
  return damage;
}

/** Neither tool lists the segment size, so it is read from the last segment. */
async function readSegmentSize(archive: ToolArchive, names: readonly string[]): Promise<number | Damage> {
  const last = names.at(-1);
  if (last === undefined) return buildDamage('the archive has no WAL segment');
  const bytes = await catchToolError(archive.read(last));
  if (bytes instanceof ToolError) return buildDamage(`${last} in the archive cannot be read: ${bytes.message}`);
  const header = bytes && parseWalHeader(bytes);
  return header?.segmentBytes ?? buildDamage(`${last} in the archive is not a WAL segment`);
}

function listNeededRuns(
  names: readonly string[],
  { backup, backups, lineage }: WalRange,
  segmentBytes: number,
): readonly SegmentRun[] {
  const last = names.findLast((name) => parseWalName(name)?.timeline === lineage.timeline);
  // A timeline without an archived segment has only just started, so none of its segments counts as missing.
  const archivedEnd =
    last === undefined ? 0n : (calculateSegmentNumber(last.slice(8), segmentBytes) + 1n) * BigInt(segmentBytes);
  const end = backups
    .filter((one) => one.timeline === lineage.timeline)
    .reduce((latest, one) => (one.end > latest ? one.end : latest), archivedEnd);
  const start = backups.find(({ id }) => id === backup.id)?.start ?? backup.end;
  return listSegmentRuns({ ...lineage, systemId: '', end }, start, segmentBytes);
}

/** The amount of WAL that lies in the temporary directory at one time. */
const windowBytes = 128 * 1024 ** 2;

type Reading = { readonly archive: ToolArchive; readonly folder: string; readonly segmentBytes: number };

/**
 * Throws `ToolError` at the first damaged segment of a run. The segments are copied and read in windows. A window starts with the last
 * segment of the previous one, because pg_waldump skips a record that crosses its range.
 */
async function readRun(job: Job, run: SegmentRun, { archive, folder, segmentBytes }: Reading): Promise<void> {
  const windowLength = Math.max(2, windowBytes / segmentBytes);
  const locate = (name: string): Lsn => calculateSegmentNumber(name.slice(8), segmentBytes) * BigInt(segmentBytes);
  let [from, copied] = [run.from, 0];
  for (const [index, name] of run.names.entries()) {
    if (!(await copyArchivedFile(archive, name, join(folder, name)))) throw new ToolError(`the archive lacks ${name}`);
    const isLast = index === run.names.length - 1;
    if (++copied < windowLength && !isLast) continue;
    const span = { timeline: run.timeline, from, to: isLast ? run.to : locate(name) + BigInt(segmentBytes) };
    const result = await tryProgram(job, verifySegmentRunArgv(locateProgram(job, 'pg_waldump'), folder, span));
    if (result.code !== 0)
      throw new ToolError(
        `${findFailedSegment(result.stderr, span, segmentBytes)} in the archive is damaged: ${formatLastOutputLines(result)}`,
      );
    for (const read of run.names.slice(index + 1 - copied, index)) deleteFile(join(folder, read));
    [from, copied] = [locate(name), 1];
  }
}
