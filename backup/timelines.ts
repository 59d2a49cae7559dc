// Chooses the timeline that a restore must reach, and reads its history.
import { OperationalError } from '../lib/host/processes/exec.ts';
import { describeError, type Job } from '../lib/jobs/job.ts';
import { queryServerStatus } from '../lib/jobs/server.ts';
import { buildHistoryFileName } from '../lib/postgres/wal/timeline-history.ts';
import { isSegmentName } from '../lib/postgres/wal/wal-files.ts';
import { parseWalName } from '../lib/postgres/wal/wal-names.ts';
import type { Backup } from './wal/archive-contents/backups.ts';
import { readArchivedHistory, readLocalHistory, recoverHistory } from './integrity/history.ts';
import { isInHistory } from './rules/coverage.ts';
import { formatTime, isInTimelineHistory, type Lineage } from './rules/target.ts';
import type { BackupTool } from './tools/tool.ts';
import { findLastTransactionEnd, surveyWal } from './wal-survey.ts';

type Archive = { readonly tool: BackupTool; readonly backups: readonly Backup[] };

/**
 * Returns a timeline with the ancestors that the store shows. This node's pg_wal is no source, because it may be lost
 * before a restore.
 */
export async function readLineage(job: Job, tool: BackupTool, timeline: number): Promise<Lineage> {
  const lineage = { timeline, ancestors: (await recoverHistory(job, tool, timeline)).ancestors };
  await expectSameHistoryAsServer(job, tool, timeline);
  return lineage;
}

/**
 * Throws if the archived history file of `timeline` differs from the one in pg_wal. The check applies only in a pair of
 * sites, to a site with a mirror: a read-only copy of the other site's archive. Each site numbers a new timeline by
 * itself, so two promotions can use the same number. An outdated mirror may then have another server's history file
 * under the same name, for example after a promotion by mistake.
 */
async function expectSameHistoryAsServer(
  { settings: { archive, data } }: Job,
  tool: BackupTool,
  timeline: number,
): Promise<void> {
  const own = readLocalHistory(data, timeline);
  if (archive?.mirror === undefined || own === undefined) return;
  const name = buildHistoryFileName(timeline);
  const archived = await readArchivedHistory(tool, timeline);
  if (archived.state === 'valid' && archived.text !== own.text)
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
 * Returns the highest timeline that has WAL or a backup, and that a backup leads to. A timeline with only a history
 * file is passed over: its primary was lost right after the promotion.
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
    if (timeline > 1 && lineage.ancestors.length === 0)
      throw new OperationalError(
        `the archive has WAL of timeline ${timeline}, but neither its history file nor its first segment, so no backup leads there. To restore an earlier timeline, name it with --timeline`,
      );
    job.progress(`passing over timeline ${timeline}, to which no backup leads`);
  }
  return { timeline: 1, ancestors: [] };
}

/** How many segments at the end of a timeline are searched for its last commit. */
const searchedSegments = 8;

/**
 * Returns a sentence if a timeline outside a history has later commits than that history. The highest number does not
 * show which server was the region's. A copy that was promoted for a test may have archived its timeline while the
 * region continued.
 */
export async function describeLaterCommits(job: Job, tool: BackupTool, lineage: Lineage): Promise<string | undefined> {
  const wal = await surveyWal(tool);
  if (wal === undefined) return undefined;
  const findLastCommitMs = async (names: readonly string[]): Promise<number | undefined> =>
    (await findLastTransactionEnd(job, { tool }, { segments: names.slice(-searchedSegments), from: 0n }))?.atMs;
  const listOf = (timeline: number): readonly string[] =>
    wal.segments.filter((name) => parseWalName(name)?.timeline === timeline);
  const outside = wal.segments.filter((name) => !isInHistory(name, lineage, wal.segmentBytes));
  const ownMs = outside.length === 0 ? undefined : await findLastCommitMs(listOf(lineage.timeline));
  if (ownMs === undefined) return undefined;
  for (const other of listTimelines(outside)) {
    const otherMs = (await findLastCommitMs(listOf(other))) ?? 0;
    if (otherMs > ownMs)
      return `the last commit of timeline ${lineage.timeline} is from ${formatTime(ownMs)}, but timeline ${other} has a later one, from ${formatTime(otherMs)}`;
  }
  return undefined;
}
