// Keeps the backups of pg_basebackup in the directory of cfha's own WAL archive (`cfha wal`): lists, verifies and expires them.
import { lstatSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { listDirectory, renameFile } from '../../lib/host/files/disk.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { describeError, type Job } from '../../lib/jobs/job.ts';
import { maxProgramHours, formatLastOutputLines, tryProgram } from '../../lib/jobs/programs.ts';
import type { JobSettings } from '../../lib/jobs/settings.ts';
import { parseWalName } from '../../lib/postgres/wal/wal-names.ts';
import { readEarlierClockMs } from '../../wal/archive-changes.ts';
import { buildBackupsPath, readBackupCatalog, type Backup } from '../../wal/archive-contents/backups.ts';
import { readArchiveMark } from '../../wal/archive-contents/mark.ts';
import { nodeFileSystem } from '../../wal/disk.ts';
import { restoreFile } from '../../wal/restore.ts';
import { planCautiousExpiry, type ExpiryPlan } from '../rules/retention.ts';
import { orderBackups, type Lineage } from '../rules/target.ts';
import { withWorkDirectory } from '../work-directory.ts';
import { checkArchivedWal } from './archive-wal.ts';
import { buildUnfinishedPath, describeNewBackup, storeNewBackup } from './new-backup.ts';
import { checkArchivedCopies, hasOwnSegment } from './own-wal.ts';
import {
  buildBackupDataPath,
  copyStoredBackup,
  findRecordProblem,
  readServerRecord,
  verifyArgv,
} from './stored-backup.ts';
import type { BackupTool, Damage } from './tool.ts';

export function openPgBasebackup(job: Job, { directory, keepDays }: NonNullable<JobSettings['archive']>): BackupTool {
  readArchiveMark(nodeFileSystem, directory);
  return {
    list: () => Promise.resolve(readBackupCatalog(directory).backups),
    take: async (order) => {
      // Expired backups are removed before the new backup is taken. In the opposite order, a full disk would make every backup fail before
      // any space is freed.
      if (order.doubt === undefined)
        await removeOldBackups(job, { directory, keepDays }, order.lineage).catch((error: unknown) => {
          job.signal.throwIfAborted();
          job.progress(`the expired backups could not be removed: ${describeError(error)}`);
        });
      await storeNewBackup(job, directory, order);
    },
    planTake: async (order) => {
      const { expired } = findExpired(directory, order.lineage, { nowMs: timeOfDayMs(), keepDays });
      const removals = [
        ...listStaleWorkDirectories(directory).map((name) => `remove the failed backup ${name}`),
        ...expired.map((id) => `remove the expired backup ${id}, if the remaining ones are intact`),
      ];
      return [...(order.doubt === undefined ? removals : []), await describeNewBackup(job, directory, order)];
    },
    checkBackups: (only) => checkBackups(job, directory, only),
    checkWal: (backup, lineage) => checkArchivedWal(job, { directory, backup, lineage }),
    listTablespaces: (backup) => Promise.resolve(readServerRecord(directory, backup).tablespaces),
    readSettings: (backup) => readServerRecord(directory, backup).settings,
    fetch: (backup, into, place) => copyStoredBackup(job, directory, { backup, into, place }),
    hasOwnSegment: (backup, name) => hasOwnSegment(directory, backup, name),
    fetchWal: (name, path) => {
      const { code, says } = restoreFile({ name, path, directory, standby: false }, nodeFileSystem);
      return says === undefined
        ? Promise.resolve(code === 0)
        : Promise.reject(new OperationalError(`the archive cannot be read: ${says}`));
    },
    listWal: () =>
      Promise.resolve(
        readdirSync(directory)
          .filter((name) => ['segment', 'history'].includes(parseWalName(name)?.kind ?? ''))
          .sort(),
      ),
  };
}

async function removeOldBackups(
  job: Job,
  { directory, keepDays }: NonNullable<JobSettings['archive']>,
  lineage: Lineage,
): Promise<void> {
  for (const name of listStaleWorkDirectories(directory)) await removeBackup(job, directory, name);
  const { expired, mustBeIntact } = findExpired(directory, lineage, { nowMs: readEarlierClockMs(directory), keepDays });
  if (expired.length > 0 && (await areBackupsIntact(job, directory, mustBeIntact)))
    for (const id of expired) await removeBackup(job, directory, id);
}

function findExpired(directory: string, lineage: Lineage, limits: { nowMs: number; keepDays: number }): ExpiryPlan {
  const { backups, unreadable } = readBackupCatalog(directory);
  const catalog = { backups: orderBackups(backups, lineage), unreadable: unreadable.map((folder) => basename(folder)) };
  return planCautiousExpiry(catalog, lineage, limits);
}

/** Returns the names of work directories that other nodes have left behind in a failed backup: no file in them has changed for two days. */
function listStaleWorkDirectories(archive: string): readonly string[] {
  const sinceMs = timeOfDayMs() - maxProgramHours * 3_600_000;
  const isOld = (path: string): boolean => (lstatSync(path, { throwIfNoEntry: false })?.mtimeMs ?? Infinity) < sinceMs;
  return listDirectory(buildBackupsPath(archive)).filter((name) => {
    const path = join(buildBackupsPath(archive), name);
    const isFromOtherNode = name.startsWith('unfinished-') && path !== buildUnfinishedPath(archive);
    return (
      isFromOtherNode &&
      isOld(path) &&
      readdirSync(path, { recursive: true, encoding: 'utf8' }).every((file) => isOld(join(path, file)))
    );
  });
}

/**
 * Returns true if these backups and their parents are complete and verified. Backups expire only if the oldest and the newest remaining backup
 * are intact. If one of the two is damaged, an expired backup may be the only way to restore the start of the retention period.
 */
async function areBackupsIntact(job: Job, archive: string, backups: readonly Backup[]): Promise<boolean> {
  for (const id of new Set(backups.flatMap(({ id, parent }) => [parent ?? id, id])))
    if (
      findRecordProblem(archive, id) !== undefined ||
      (await tryProgram(job, verifyArgv(job, buildBackupDataPath(archive, id)))).code !== 0
    ) {
      job.progress(`no backup expires, because ${id} is damaged`);
      return false;
    }
  return true;
}

/**
 * Removes a backup: moves it into this node's work directory, and then deletes that directory. So an interrupted removal leaves no partial
 * backup under the backup's ID.
 */
function removeBackup(job: Job, archive: string, id: string): Promise<void> {
  job.progress(`removing the expired backup ${id}`);
  return withWorkDirectory(buildUnfinishedPath(archive), (work) =>
    Promise.resolve(renameFile(join(buildBackupsPath(archive), id), join(work, id))),
  );
}

async function checkBackups(
  job: Job,
  archive: string,
  only: readonly Backup[] | undefined,
): Promise<readonly Damage[]> {
  const { backups, unreadable } = readBackupCatalog(archive);
  const problems = unreadable.map((folder) => `${folder}/backup.json is unreadable`);
  for (const { id, parent } of backups) {
    const problem = findRecordProblem(archive, id);
    if (problem !== undefined) problems.push(problem);
    if (parent !== undefined && !backups.some((one) => one.id === parent))
      problems.push(`the backup ${id} is based on ${parent}, which is missing`);
  }
  const damage = problems.map((says): Damage => ({ code: 'BACKUP_DAMAGED', says }));
  for (const backup of backups.filter(({ id }) => only?.some((one) => one.id === id) ?? true))
    damage.push(...(await readBackup(job, archive, backup)));
  return damage;
}

async function readBackup(job: Job, archive: string, backup: Backup): Promise<readonly Damage[]> {
  const result = await tryProgram(job, verifyArgv(job, buildBackupDataPath(archive, backup.id)));
  if (result.code === 0) return checkArchivedCopies(job, archive, backup);
  const says = `${buildBackupsPath(archive)}/${backup.id} is damaged: ${formatLastOutputLines(result)}`;
  return [{ code: 'BACKUP_DAMAGED', says }];
}
