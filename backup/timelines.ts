// Chooses the timeline that a restore must reach, and reads its history.
import { join } from 'node:path';
import { readText } from '../lib/host/files/disk.ts';
import { OperationalError } from '../lib/host/processes/exec.ts';
import { describeError, type Job } from '../lib/jobs/job.ts';
import { queryServerStatus } from '../lib/jobs/server.ts';
import { buildHistoryFileName, parseFollowedHistory } from '../lib/postgres/wal/timeline-history.ts';
import { isSegmentName } from '../lib/postgres/wal/wal-files.ts';
import { parseWalName } from '../lib/postgres/wal/wal-names.ts';
import type { Backup } from '../wal/archive-contents/backups.ts';
import { isInHistory } from './rules/coverage.ts';
import { formatTime, isInTimelineHistory, type Lineage } from './rules/target.ts';
import type { BackupTool } from './tools/tool.ts';
import { findLastTransactionEnd, surveyWal } from './wal-survey.ts';
import { withTemporaryDirectory } from './work-directory.ts';

type Archive = { readonly tool: BackupTool; readonly backups: readonly Backup[] };

/**
 * Returns the text of a timeline history file; undefined if there is none. If the archive lacks the file, the function reads it from
 * pg_wal, because the timeline may have started before archiving was turned on.
 */
export function fetchTimelineHistory(job: Job, tool: BackupTool, timeline: number): Promise<string | undefined> {
  if (timeline === 1) return Promise.resolve('');
  const name = buildHistoryFileName(timeline);
  return withTemporaryDirectory(async (folder) => {
    const isArchived = await tool.fetchWal(name, join(folder, name));
    return readText(join(isArchived ? folder : join(job.settings.data, 'pg_wal'), name));
  });
}

/** Returns a timeline with its ancestors. Throws if its history is unknown. */
export async function readLineage(job: Job, tool: BackupTool, timeline: number): Promise<Lineage> {
  const history = await fetchTimelineHistory(job, tool, timeline);
  if (history === undefined)
    throw new OperationalError(`the archive has no history file for timeline ${timeline}. See cfha backup list`);
  expectSameHistoryAsServer(job, timeline, history);
  return { timeline, ancestors: parseFollowedHistory(history) };
}

/**
 * Throws if the archived history file of `timeline` differs from the one in pg_wal. The check applies only in a pair of sites, to a site
 * with a mirror: a read-only copy of the other site's archive. Each site numbers a new timeline by itself, so two promotions can use the
 * same number. An outdated mirror may then have another server's history file under the same name, for example after a promotion by
 * mistake.
 */
function expectSameHistoryAsServer({ settings: { archive, data } }: Job, timeline: number, archived: string): void {
  if (archive?.mirror === undefined) return;
  const name = buildHistoryFileName(timeline);
  if ((readText(join(data, 'pg_wal', name)) ?? archived) !== archived)
    throw new OperationalError(
      `the archived ${name} differs from this server’s, so a restore would have another server’s rows. Run cfha sites prune on the standby, then update or unmount ${archive.mirror}`,
    );
}

/** Returns the local server's timeline if that server is a primary or a streaming standby; otherwise undefined. */
export async function findPrimaryTimeline(job: Job): Promise<number | undefined> {
  try {
    const server = await queryServerStatus(job.settings.data);
    return server?.inRecovery === false || server?.walReceiver === true ? server.timeline : undefined;
  } catch (error) {
    // A restore must also work while the local server is broken.
    job.progress(
      `taking the timeline from the archive, because this node’s server does not answer: ${describeError(error)}`,
    );
    return undefined;
  }
}

/** Returns the timelines of WAL files, each once, the highest first. */
export const listTimelines = (names: readonly string[]): readonly number[] =>
  [...new Set(names.flatMap((name) => parseWalName(name)?.timeline ?? []))].sort((a, b) => b - a);

/**
 * Returns the highest timeline that has WAL or a backup, and that a backup leads to. A timeline with only a history file is passed over:
 * its primary was lost right after the promotion.
 */
export async function findRestorableLineage(job: Job, { tool, backups }: Archive): Promise<Lineage> {
  const names = await tool.listWal();
  const used = new Set([...listTimelines(names.filter(isSegmentName)), ...backups.map(({ timeline }) => timeline)]);
  const timelines = [...new Set([...listTimelines(names), ...used])].sort((a, b) => b - a);
  for (const timeline of timelines) {
    if (!used.has(timeline)) {
      job.progress(`passing over timeline ${timeline}, of which the archive has no WAL`);
      continue;
    }
    const lineage = await readLineage(job, tool, timeline);
    if (backups.length === 0 || backups.some((backup) => isInTimelineHistory(backup, lineage))) return lineage;
    job.progress(`passing over timeline ${timeline}, to which no backup leads`);
  }
  return { timeline: 1, ancestors: [] };
}

/** How many segments at the end of a timeline are searched for its last commit. */
const searchedSegments = 8;

/**
 * Throws if a timeline outside a history has later commits than that history. The highest number does not show which server was the
 * region's. A copy that was promoted for a test may have archived its timeline while the region continued.
 */
export async function expectNewestCommits(job: Job, tool: BackupTool, lineage: Lineage): Promise<void> {
  const wal = await surveyWal(tool);
  if (wal === undefined) return;
  const findLastCommitMs = async (names: readonly string[]): Promise<number | undefined> =>
    (await findLastTransactionEnd(job, { tool }, { segments: names.slice(-searchedSegments), from: 0n }))?.atMs;
  const listOf = (timeline: number): readonly string[] =>
    wal.segments.filter((name) => parseWalName(name)?.timeline === timeline);
  const outside = wal.segments.filter((name) => !isInHistory(name, lineage, wal.segmentBytes));
  const ownMs = outside.length === 0 ? undefined : await findLastCommitMs(listOf(lineage.timeline));
  if (ownMs === undefined) return;
  for (const other of listTimelines(outside)) {
    const otherMs = (await findLastCommitMs(listOf(other))) ?? 0;
    if (otherMs > ownMs)
      throw new OperationalError(
        `the last commit of timeline ${lineage.timeline} is from ${formatTime(ownMs)}, but timeline ${other} has a later one, from ${formatTime(otherMs)}. Name the region’s timeline with --timeline`,
      );
  }
}
