// Checks the WAL that a restore from a store reads. A recovery takes a missing or damaged segment for the end of the
// WAL, and reports no error.
import { join } from 'node:path';
import type { Job } from '../../lib/jobs/job.ts';
import type { Lsn } from '../../lib/postgres/wal/lsn.ts';
import type { SegmentRun } from '../../lib/postgres/wal/segment-runs.ts';
import {
  findArchiveEnd,
  listMissingSegments,
  listRunsAfter,
  nameSegmentAt,
  type ArchivedWal,
} from '../rules/coverage.ts';
import { listUsableBackups, type StoreBackup } from '../rules/target.ts';
import type { BackupStore } from '../store.ts';
import { listTimelines } from '../timelines.ts';
import { catchToolError, ToolError } from '../tools/external/program.ts';
import { findReplayObstacle } from '../tools/segment-windows.ts';
import { findGap, surveyWal } from '../wal-survey.ts';
import { withTemporaryDirectory } from '../work-directory.ts';
import { readArchivedHistory } from './history.ts';

/** `until`: the LSN after which only the names of the segments are checked. */
type WalRange = { readonly from: StoreBackup; readonly until?: Lsn | undefined };

/** Returns a sentence about the first fault in the WAL from a backup to the end of the store's timeline. */
export async function findWalDamage(job: Job, store: BackupStore, range: WalRange): Promise<string | undefined> {
  const { tool, lineage } = store;
  const wal = await catchToolError(surveyWal(tool));
  if (wal instanceof ToolError) return wal.message;
  if (wal === undefined) return range.from.start === undefined ? undefined : `${tool.label} has no WAL segment`;
  const partial = await findPartialSegment(store, wal);
  const stretches = await listStretches(job, store, { wal, from: range.from, end: partial?.end });
  const listRuns = ({ from, end }: Stretch, until = end): readonly SegmentRun[] =>
    listRunsAfter(from, { lineage, end: until < end ? until : end }, wal.segmentBytes);
  const needed = stretches
    .flatMap((one) => listRuns(one))
    .flatMap(({ names }) => names.filter((name) => name !== partial?.name));
  const fetch = (name: string, path: string) =>
    (tool.linkWal ?? tool.fetchWal)(name === partial?.name ? `${name}.partial` : name, path, lineage);
  let damage = await findGap(needed, tool.listWal, tool.label);
  for (const stretch of stretches)
    damage ??= await findReplayObstacle(job, listRuns(stretch, range.until), { ...wal, fetch, label: tool.label });
  return damage;
}

/** WAL that a recovery from a backup must be able to read without a break. */
type Stretch = { readonly from: StoreBackup; readonly end: Lsn };

/** Of a backup whose later WAL has expired by design, only its own WAL is needed. */
async function listStretches(
  job: Job,
  store: BackupStore,
  { wal, from, end }: { readonly wal: ArchivedWal; readonly from: StoreBackup; readonly end: Lsn | undefined },
): Promise<readonly Stretch[]> {
  const later = listUsableBackups(store).filter((one) => one.end >= from.end);
  const beforeGap = later.slice(0, -1).filter((one) => listMissingSegments(wal, one, store.lineage).length > 0);
  const outliving = beforeGap.length === 0 ? [] : await store.tool.listOutlivingWal?.(store);
  const alone = beforeGap.filter(({ id }) => outliving?.includes(id));
  for (const { id } of alone) job.progress(`the backup ${id} is kept without the WAL after it, as configured`);
  const last = later
    .filter(({ start }) => start !== undefined)
    .reduce((latest, one) => (one.end > latest ? one.end : latest), end ?? findArchiveEnd(wal, store.lineage));
  return [
    ...alone.map((one) => ({ from: one, end: one.end })),
    { from: later.find((one) => !alone.includes(one)) ?? from, end: last },
  ];
}

/**
 * Returns the segment after the archive's end if a promoted standby has archived it as NAME.partial, with the LSN of
 * that promotion.
 */
async function findPartialSegment(
  { tool, lineage }: BackupStore,
  wal: ArchivedWal & { readonly names: readonly string[] },
): Promise<{ readonly name: string; readonly end: Lsn } | undefined> {
  const name = nameSegmentAt(lineage, findArchiveEnd(wal, lineage), wal.segmentBytes);
  for (const timeline of listTimelines(wal.names)
    .filter((one) => one > lineage.timeline)
    .toReversed()) {
    const history = await readArchivedHistory(tool, timeline);
    const fork = history.state === 'valid' ? history.ancestors.at(-1) : undefined;
    if (fork?.timeline !== lineage.timeline || nameSegmentAt(lineage, fork.until, wal.segmentBytes) !== name) continue;
    const fetched = await catchToolError(
      withTemporaryDirectory((folder) => tool.fetchWal(`${name}.partial`, join(folder, name), lineage)),
    );
    return fetched === false ? undefined : { name, end: fork.until };
  }
  return undefined;
}
