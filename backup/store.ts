// Selects the backup tool that the region file names, lists its backups, and finds the timeline that a restore must reach.
import { join } from 'node:path';
import { readText } from '../lib/host/files/disk.ts';
import { OperationalError } from '../lib/host/processes/exec.ts';
import type { Job } from '../lib/jobs/job.ts';
import { formatLastOutputLines, tryProgram } from '../lib/jobs/programs.ts';
import { queryServerStatus } from '../lib/jobs/server.ts';
import type { BackupSettings } from '../lib/jobs/settings.ts';
import { buildHistoryFileName, parseHistoryFile } from '../lib/postgres/wal/timeline-history.ts';
import type { Backup } from '../wal/archive-contents/backups.ts';
import type { Lineage } from './rules/target.ts';
import { openBarman } from './tools/barman.ts';
import { openMirroredArchive } from './tools/mirror.ts';
import { openPgBasebackup } from './tools/pg-basebackup.ts';
import { openPgbackrest } from './tools/pgbackrest.ts';
import type { BackupTool } from './tools/tool.ts';
import { withTemporaryDirectory } from './work-directory.ts';

/** The configured backup tool, its backups, and in `lineage` the timeline that a restore must reach, with its ancestors. */
export type BackupStore = { readonly tool: BackupTool; readonly backups: readonly Backup[]; readonly lineage: Lineage };

export function getBackupSettings({ settings: { backup } }: Job): BackupSettings {
  if (backup === undefined)
    throw new OperationalError(
      'the region file lacks the key "backup". Add "backup: {}", then run cfha bootstrap REGION.yaml',
    );
  return backup;
}

/**
 * Returns the backup tool, its backups and the history of `timeline`. `timeline` defaults to the primary's timeline if this node runs the
 * primary or a streaming standby. On other nodes the default is the newest timeline in the archive.
 */
export async function openBackupStore(job: Job, timeline?: number): Promise<BackupStore> {
  const tool = openTool(job);
  const backups = await tool.list();
  const wanted = timeline ?? (await findPrimaryTimeline(job)) ?? (await findNewestTimeline(job, { tool, backups }));
  const history = wanted === 1 ? '' : await fetchTimelineHistory(job, tool, wanted);
  if (history === undefined)
    throw new OperationalError(`the archive has no history file for timeline ${wanted}. See cfha backup list`);
  expectSameHistoryAsServer(job, wanted, history);
  return { tool, backups, lineage: { timeline: wanted, ancestors: parseHistoryFile(history) } };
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

function openTool(job: Job): BackupTool {
  const { pgbackrest, barman } = getBackupSettings(job);
  if (pgbackrest !== undefined) return openPgbackrest(job, pgbackrest);
  if (barman !== undefined) return openBarman(job, barman);
  if (job.settings.archive === undefined)
    throw new OperationalError('backups need postgres.archive.directory in the region file');
  const { mirror, ...archive } = job.settings.archive;
  return mirror === undefined ? openPgBasebackup(job, archive) : openMirroredArchive(job, { ...archive, mirror });
}

/** Returns the local server's timeline if that server is a primary or a streaming standby; otherwise undefined. */
async function findPrimaryTimeline({ settings }: Job): Promise<number | undefined> {
  // Errors are ignored, because a restore must also work while the local PostgreSQL server is broken.
  const server = await queryServerStatus(settings.data).catch(() => undefined);
  return server?.inRecovery === false || server?.walReceiver === true ? server.timeline : undefined;
}

async function findNewestTimeline(job: Job, { tool, backups }: Omit<BackupStore, 'lineage'>): Promise<number> {
  let newest = Math.max(1, ...backups.map(({ timeline }) => timeline));
  while ((await fetchTimelineHistory(job, tool, newest + 1)) !== undefined) newest += 1;
  return newest;
}

/**
 * Returns the text of a timeline history file; undefined if there is none. If the archive lacks the file, the function reads it from
 * pg_wal, because the timeline may have started before archiving was turned on.
 */
export function fetchTimelineHistory(job: Job, tool: BackupTool, timeline: number): Promise<string | undefined> {
  const name = buildHistoryFileName(timeline);
  return withTemporaryDirectory(async (folder) => {
    const result = await tryProgram(job, tool.fetchWalArgv(name, join(folder, name), job.settings.data));
    if (result.code !== 0 && result.code !== 1)
      throw new OperationalError(`the archive cannot be read: ${formatLastOutputLines(result)}`);
    return readText(join(result.code === 0 ? folder : join(job.settings.data, 'pg_wal'), name));
  });
}
