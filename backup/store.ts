// Selects the backup tool that the region file names, lists its backups, and finds the timeline that a restore must
// reach.
import { join } from 'node:path';
import { OperationalError } from '../lib/host/processes/exec.ts';
import { findExternalTool } from '../lib/jobs/external-tools.ts';
import type { Job } from '../lib/jobs/job.ts';
import type { BackupSettings } from '../lib/jobs/settings.ts';
import { orderBackups, type Lineage, type StoreBackup } from './rules/target.ts';
import { findPrimaryTimeline, findRestorableLineage, readLineage } from './timelines.ts';
import { openBarman } from './tools/barman.ts';
import { openMirroredArchive } from './tools/mirror.ts';
import { openPgBasebackup } from './tools/pg-basebackup.ts';
import { openPgbackrest } from './tools/pgbackrest.ts';
import type { BackupTool, Damage } from './tools/tool.ts';

export type BackupStore = {
  readonly tool: BackupTool;
  /** The oldest first. */
  readonly backups: readonly StoreBackup[];
  /** What the job has found in each backup that it has verified, by ID. */
  readonly verified: Map<string, readonly Damage[]>;
  /** The timeline that a restore must reach, with its ancestors. */
  readonly lineage: Lineage;
  /** undefined unless this node runs the primary or a streaming standby. */
  readonly primaryTimeline: number | undefined;
};

export function getBackupSettings({ settings: { backup } }: Job): BackupSettings {
  if (backup === undefined)
    throw new OperationalError(
      'the region file lacks the key "backup". Add "backup: {}", then run cfha apply REGION.yaml',
    );
  return backup;
}

/**
 * Returns the path of a work directory for restored data: in `backup.scratch`, or else in the service user's home
 * directory.
 */
export const buildScratchPath = (job: Job, name: string): string =>
  join(getBackupSettings(job).scratch ?? job.home, name);

/** What the steps of one job share, so that none repeats the reading of another. */
const sharedByJob = new WeakMap<Job, Pick<BackupStore, 'tool' | 'verified'>>();

function openShared(job: Job): Pick<BackupStore, 'tool' | 'verified'> {
  const shared = sharedByJob.get(job) ?? { tool: openTool(job), verified: new Map<string, readonly Damage[]>() };
  sharedByJob.set(job, shared);
  return shared;
}

export const getBackupTool = (job: Job): BackupTool => openShared(job).tool;

/**
 * Returns the backup tool, its backups and the history of `timeline`. `timeline` defaults to the primary's timeline if
 * this node runs the primary or a streaming standby. On other nodes the default is the newest timeline that can be
 * restored.
 */
export async function openBackupStore(job: Job, timeline?: number): Promise<BackupStore> {
  const { tool, verified } = openShared(job);
  const backups = await tool.list();
  const primaryTimeline = await findPrimaryTimeline(job);
  const wanted = timeline ?? primaryTimeline;
  const lineage = await (wanted === undefined
    ? findRestorableLineage(job, { tool, backups })
    : readLineage(job, tool, wanted));
  return { tool, verified, backups: orderBackups(backups, lineage), lineage, primaryTimeline };
}

const openers = { pgbackrest: openPgbackrest, barman: openBarman };

function openTool(job: Job): BackupTool {
  const external = findExternalTool(getBackupSettings(job));
  if (external !== undefined) return openers[external.tool](job, external.name);
  if (job.settings.archive === undefined)
    throw new OperationalError('backups need postgres.archive.directory in the region file');
  const { mirror, ...archive } = job.settings.archive;
  return mirror === undefined ? openPgBasebackup(job, archive) : openMirroredArchive(job, { ...archive, mirror });
}
