// Implements the work of `cfha backup take`: looks for files that the server has lost, has the tool take a backup, and
// removes expired ones.
import { timeOfDayMs } from '../lib/host/clock.ts';
import { OperationalError } from '../lib/host/processes/exec.ts';
import { describeError, type Job } from '../lib/jobs/job.ts';
import { surveyFiles } from '../lib/jobs/lost-files/live-server.ts';
import type { Backup } from './wal/archive-contents/backups.ts';
import { buildBackupJson, formatBackup } from './backup-text.ts';
import { describeExpiry, expireBackups, holdIntactBackup } from './integrity/expiry.ts';
import { findBackupDamage } from './integrity/verification.ts';
import { dayMs, isDatedAhead, selectParentBackup } from './rules/retention.ts';
import { getBackupSettings, openBackupStore, type BackupStore } from './store.ts';
import type { BackupOrder } from './tools/tool.ts';

/**
 * `isFull`: take a full backup even if an incremental one is possible. `isScheduled`: cfha-backup.timer has started the
 * command.
 */
export type BackupRequest = { readonly isFull: boolean; readonly isScheduled: boolean };

const remedy = 'Take the backup on another node, and run cfha scan on this one';

/** Returns the store, and what its tool must do. Writes nothing. */
async function prepareBackup(
  job: Job,
  { isFull, isScheduled }: BackupRequest,
): Promise<{ readonly store: BackupStore; readonly order: BackupOrder }> {
  const store = await openBackupStore(job);
  const { tool, backups, lineage } = store;
  const omission = await tool.findOmission();
  if (omission !== undefined) throw new OperationalError(`a backup would lack data, because ${omission}`);
  const dated = backups.filter((one) => !isDatedAhead(one, timeOfDayMs()));
  const { loss, doubt } = await findLoss(job);
  // The timer repeats a failed backup each hour. While no backup expires, that would fill the archive.
  if (doubt !== undefined && isScheduled && dated.some(({ endedMs }) => endedMs > timeOfDayMs() - dayMs))
    throw new OperationalError(`${doubt}. ${remedy}`);
  // Backups start at the same hour each day, but the age of a full backup counts from its end. After exactly full_days,
  // the last full backup would thus be slightly too young to be replaced. Subtracting half a day prevents that.
  const sinceMs = timeOfDayMs() - (getBackupSettings(job).full_days - 0.5) * dayMs;
  const full = isFull ? undefined : selectParentBackup(dated, lineage, sinceMs);
  const parent = full && (await tool.canBuildOn(full)) ? full : undefined;
  return { store, order: { parent, loss, doubt } };
}

/** Returns the steps of `addBackup`, for `--plan`. */
export async function describeBackup(
  job: Job,
  request: BackupRequest,
): Promise<Record<'plan' | 'warnings', readonly string[]>> {
  const { store, order } = await prepareBackup(job, request);
  const { parent, doubt } = order;
  const taking = [
    ...(parent ? [`verify the backup ${parent.id}; if it is damaged, the new backup is a full one`] : []),
    ...(await store.tool.planTake(order)),
  ];
  if (doubt !== undefined) return { plan: taking, warnings: [`The backup will count as failed, because ${doubt}.`] };
  const expiry = await describeExpiry(store);
  return {
    plan: store.tool.retention.applies === 'before backup' ? [...expiry, ...taking] : [...taking, ...expiry],
    warnings: [],
  };
}

/**
 * Takes a backup, and prints it. If the server may have lost files, throws afterwards: that backup stays, because it
 * has all other data.
 */
export async function addBackup(job: Job, request: BackupRequest): Promise<void> {
  const { store, order } = await prepareBackup(job, request);
  const { tool, backups, lineage } = store;
  const { doubt } = order;
  await holdIntactBackup(job, store);
  if (doubt === undefined && tool.retention.applies === 'before backup') await expireBackups(job, store);
  const parent = order.parent && (await verifyParent(job, store, order.parent));
  job.progress('taking a base backup');
  await tool.take({ ...order, parent }).catch(throwWithRemedy);
  const after = await openBackupStore(job);
  const taken = after.backups.findLast(({ id }) => !backups.some((one) => one.id === id));
  if (taken === undefined)
    throw new OperationalError('the backup tool lists no new complete backup. See the tool’s log');
  job.print(formatBackup(taken, lineage), buildBackupJson(taken, lineage));
  if (doubt !== undefined)
    throw new OperationalError(`the backup ${taken.id} is kept, but ${doubt}. No backup has expired. ${remedy}`);
  if (tool.retention.applies === 'after backup') await expireBackups(job, after);
}

/** Returns the backup if a new one may build on it. */
async function verifyParent(job: Job, store: BackupStore, parent: Backup): Promise<Backup | undefined> {
  job.progress(`reading the backup ${parent.id}, on which the new one will build`);
  const damage = await findBackupDamage(store, [parent]);
  if (damage === undefined) return parent;
  job.progress(`warning: taking a full backup, because ${damage}`);
  return undefined;
}

/** A survey that fails does not prevent the backup. */
async function findLoss(job: Job): Promise<Pick<BackupOrder, 'loss' | 'doubt'>> {
  const { losses, barred, failures } = await surveyFiles(job).catch((error: unknown) => ({
    losses: [],
    barred: [],
    failures: [describeError(error)],
  }));
  job.signal.throwIfAborted();
  for (const one of barred) job.progress(`could not look for lost files in ${one}`);
  const loss = losses[0];
  const failure = failures[0];
  if (loss !== undefined) return { loss, doubt: `this server has lost data (${loss})` };
  return { loss, doubt: failure && `the search for lost files has failed (${failure})` };
}

/** pg_basebackup, which Barman runs too, names only the file of a damaged page. */
function throwWithRemedy(error: unknown): never {
  const says = describeError(error);
  if (!/checksum (verification fail|error)/.test(says)) throw error;
  throw new OperationalError(
    `this server has a damaged page. ${remedy}. If the scan names an index, REINDEX repairs it. ${says}`,
  );
}
