// Implements the work of `cfha backup take`: looks for files that the server has lost, and has the backup tool take a backup.
import { timeOfDayMs } from '../lib/host/clock.ts';
import { OperationalError } from '../lib/host/processes/exec.ts';
import { describeError, type Job } from '../lib/jobs/job.ts';
import { surveyFiles } from '../lib/jobs/lost-files/live-server.ts';
import { buildBackupJson, formatBackup } from './backup-text.ts';
import { dayMs, isDatedAhead, selectParentBackup } from './rules/retention.ts';
import { getBackupSettings, openBackupStore, type BackupStore } from './store.ts';
import type { BackupOrder } from './tools/tool.ts';

/** `isFull`: take a full backup even if an incremental one is possible. `isScheduled`: cfha-backup.timer has started the command. */
export type BackupRequest = { readonly isFull: boolean; readonly isScheduled: boolean };

const remedy = 'Take the backup on another node, and run cfha scan on this one';

/** Returns the store, and what its tool must do. Writes nothing. */
export async function prepareBackup(
  job: Job,
  { isFull, isScheduled }: BackupRequest,
): Promise<Pick<BackupStore, 'tool' | 'backups'> & { readonly order: BackupOrder }> {
  const { tool, backups, lineage } = await openBackupStore(job);
  const dated = backups.filter((one) => !isDatedAhead(one, timeOfDayMs()));
  const { loss, doubt } = await findLoss(job);
  // The timer repeats a failed backup each hour. While no backup expires, that would fill the archive.
  if (doubt !== undefined && isScheduled && dated.some(({ endedMs }) => endedMs > timeOfDayMs() - dayMs))
    throw new OperationalError(`${doubt}. ${remedy}`);
  // Backups start at the same hour each day, but the age of a full backup counts from its end. After exactly full_days, the last full
  // backup would thus be slightly too young to be replaced. Subtracting half a day prevents that.
  const sinceMs = timeOfDayMs() - (getBackupSettings(job).full_days - 0.5) * dayMs;
  const parent = isFull ? undefined : selectParentBackup(dated, lineage, sinceMs);
  return { tool, backups, order: { parent, lineage, loss, doubt } };
}

/** Takes a backup, and prints it. If the server may have lost files, throws afterwards: that backup stays, because it has all other data. */
export async function addBackup(job: Job, request: BackupRequest): Promise<void> {
  const { tool, backups, order } = await prepareBackup(job, request);
  const { lineage, doubt } = order;
  job.progress('taking a base backup');
  await tool.take(order).catch(throwWithRemedy);
  const taken = (await tool.list()).findLast(({ id }) => !backups.some((one) => one.id === id));
  if (taken === undefined)
    throw new OperationalError('the backup tool lists no new complete backup. See the tool’s log');
  job.print(formatBackup(taken, lineage), buildBackupJson(taken, lineage));
  if (doubt !== undefined)
    throw new OperationalError(`the backup ${taken.id} is kept, but ${doubt}. No backup has expired. ${remedy}`);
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
  const [loss, failure] = [losses[0], failures[0]];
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
