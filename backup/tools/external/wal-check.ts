// Checks the WAL in the archive of pgBackRest or Barman: finds missing segments, and reads each record of the others with pg_waldump.
import { setTimeout as sleep } from 'node:timers/promises';
import type { Job } from '../../../lib/jobs/job.ts';
import type { Lsn } from '../../../lib/postgres/wal/lsn.ts';
import type { SegmentRun } from '../../../lib/postgres/wal/segment-runs.ts';
import type { Backup } from '../../../wal/archive-contents/backups.ts';
import {
  describeMissingSegments,
  findArchiveEnd,
  listMissingSegments,
  listRunsAfter,
  type ArchivedWal,
} from '../../rules/coverage.ts';
import { isInTimelineHistory, type Lineage } from '../../rules/target.ts';
import { surveyWal } from '../../wal-survey.ts';
import { readRunInWindows } from '../segment-windows.ts';
import type { Damage } from '../tool.ts';
import type { WalAccess } from './archive.ts';
import { catchToolError, ToolError } from './program.ts';

export type ToolBackup = Backup & {
  /** The first LSN that a recovery from the backup reads. These tools keep the WAL from there to `end` only in the archive. */
  readonly start: Lsn;
  /** The tool is configured to keep this backup longer than the WAL after it. */
  readonly outlivesWal?: boolean;
};

export const buildDamage = (says: string): Damage => ({ code: 'BACKUP_DAMAGED', says });

/** A tool that archives in parallel can store a later segment shortly before an earlier one. */
const gapRecheckDelayMs = 5000;

/** Returns the damage if `list` lacks some of the `needed` segments, also after a short wait. `place`: the archive's name in messages. */
export async function findGap(
  needed: readonly string[],
  list: () => Promise<readonly string[]>,
  place: string,
): Promise<readonly Damage[]> {
  const describe = async () => describeMissingSegments([...new Set(needed).difference(new Set(await list()))], place);
  const gap = (await describe()) && (await sleep(gapRecheckDelayMs).then(describe));
  return gap === undefined ? [] : [buildDamage(gap)];
}

/** `backups`: all backups, the oldest first. */
type WalRange = { readonly backup: Backup; readonly backups: readonly ToolBackup[]; readonly lineage: Lineage };

/** Checks the WAL from the start of `backup` to the timeline's last archived segment, and at least to the end of each later backup. */
export async function checkToolWal(job: Job, access: WalAccess, range: WalRange): Promise<readonly Damage[]> {
  const wal = await catchToolError(surveyWal(access));
  if (wal instanceof ToolError) return [buildDamage(wal.message)];
  if (wal === undefined) return [buildDamage('the archive has no WAL segment')];
  const runs = listNeededRuns(job, wal, range);
  const needed = runs.flatMap((run) => run.names);
  const damage = [...(await findGap(needed, access.listWal, 'the archive'))];
  if (damage.length > 0) return damage;
  const fetch = async (name: string, path: string): Promise<string | undefined> =>
    (await access.fetchWal(name, path)) ? undefined : `the archive lacks ${name}`;
  const source = { fetch, label: 'the archive', segmentBytes: wal.segmentBytes };
  for (const run of runs) {
    const found = await catchToolError(readRunInWindows(job, run, source));
    damage.push(...(found instanceof ToolError ? [buildDamage(found.message)] : found));
  }
  return damage;
}

/** Of a backup whose later WAL has expired by design, only its own WAL is needed. */
function listNeededRuns(job: Job, wal: ArchivedWal, { backup, backups, lineage }: WalRange): readonly SegmentRun[] {
  const later = backups.filter((one) => one.end >= backup.end && isInTimelineHistory(one, lineage));
  const listRuns = (from: ToolBackup, end: Lsn) =>
    listRunsAfter({ ...from, end: from.start }, { lineage, end }, wal.segmentBytes);
  const isAlone = (one: ToolBackup): boolean =>
    one.outlivesWal === true && one !== later.at(-1) && listMissingSegments(wal, one, lineage).length > 0;
  const alone = later.filter(isAlone);
  for (const { id } of alone) job.progress(`the backup ${id} is kept without the WAL after it, as configured`);
  const first = later.find((one) => !alone.includes(one)) ?? { ...backup, start: backup.end };
  const end = later.reduce((latest, one) => (one.end > latest ? one.end : latest), findArchiveEnd(wal, lineage));
  return [...alone.flatMap((one) => listRuns(one, one.end)), ...listRuns(first, end)];
}
