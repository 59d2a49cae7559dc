// Chooses the backup and the timeline of a restore, and refuses a restore that would lose commits.
import { OperationalError } from '../lib/host/processes/exec.ts';
import { describeError, type Job } from '../lib/jobs/job.ts';
import type { ServerSettings } from '../lib/postgres/second-server/settings.ts';
import type { Backup } from './wal/archive-contents/backups.ts';
import { formatEndTime } from './backup-text.ts';
import { repairStore } from './integrity/repair.ts';
import { findWalDamage } from './integrity/wal-check.ts';
import { findNewestMarker, writeMarker } from './markers.ts';
import type { RecoveryPlan } from './recovery/plan.ts';
import type { Marker } from './rules/marker.ts';
import { isInTimelineHistory, selectBackup, type Lineage, type RestoreTarget } from './rules/target.ts';
import { openBackupStore, type BackupStore } from './store.ts';
import { describeLaterCommits } from './timelines.ts';

export type RestoreRequest = {
  readonly target: RestoreTarget;
  /** The ID of the backup to start from; by default `selectBackup` chooses the backup for the target. */
  readonly from: string | undefined;
  readonly timeline: number | undefined;
  readonly settings: ServerSettings;
};

/** Returns the store and the backup for a request. Changes nothing. */
export async function chooseBackup(job: Job, request: RestoreRequest): Promise<Pick<RecoveryPlan, 'store' | 'backup'>> {
  const store = await openBackupStore(job, request.timeline);
  const backup = requireBackup(store, request);
  const isTimelineKnown = (request.timeline ?? store.primaryTimeline) !== undefined;
  const later = isTimelineKnown ? undefined : await describeLaterCommits(job, store.tool, store.lineage);
  if (later !== undefined) throw new OperationalError(`${later}. Name the region’s timeline with --timeline`);
  return { store, backup };
}

export async function planRecovery(job: Job, request: RestoreRequest): Promise<Omit<RecoveryPlan, 'work' | 'purpose'>> {
  const { target, timeline, settings } = request;
  // On the primary, `writeMarker` switches to a new WAL segment and waits for the archiver, so the archive gets the
  // last commits. An error is only reported, because a broken primary must not prevent the restore.
  await writeMarker(job).catch((error: unknown) =>
    job.progress(`the archive may lack the last commits: ${describeError(error)}`),
  );
  await repairStore(job);
  const marker = target.kind === 'latest' && timeline === undefined ? await findRequiredMarker(job) : undefined;
  const { store, backup } = await chooseBackup(job, request);
  const damage = target.kind === 'latest' ? await findWalDamage(job, store, { from: backup }) : undefined;
  if (damage !== undefined)
    throw new OperationalError(
      `[BACKUP_DAMAGED] ${damage}. The restore would lose all later commits. Name an earlier time or LSN with --to`,
    );
  return { store, backup, target, marker, settings };
}

/** Returns the newest marker. Without one, the function says that the archive's end cannot be tested. */
async function findRequiredMarker(job: Job): Promise<Marker | undefined> {
  const found = await findNewestMarker(job.settings.data).catch(describeError);
  if (typeof found === 'object') return found;
  job.progress(
    `no server shows what the primary has archived last${found === undefined ? '' : ` (${found})`}, so check the time of the last restored commit`,
  );
  return undefined;
}

function requireBackup({ backups, lineage }: BackupStore, { target, from }: RestoreRequest): Backup {
  const candidates = backups.filter(({ id }) => id === (from ?? id));
  if (target.kind === 'name' && candidates.length > 1)
    throw new OperationalError(
      `a recovery stops at the first restore point named ${target.name}. Use --from to name the last backup before the point that you want: see cfha backup list`,
    );
  const backup = selectBackup(candidates, lineage, target);
  if (backup === undefined)
    throw new OperationalError(
      `no backup${from === undefined ? '' : ` ${from}`} can be restored to that target on timeline ${lineage.timeline}${describeOldest(backups, lineage)}. See cfha backup list`,
    );
  return backup;
}

function describeOldest(backups: readonly Backup[], lineage: Lineage): string {
  const oldest = backups.find((backup) => isInTimelineHistory(backup, lineage));
  return oldest === undefined ? '' : `; the oldest backup has ended at ${formatEndTime(oldest)}`;
}
