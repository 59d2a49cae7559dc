// Implements `cfha backup prove`, the restore proof: restores the newest backup with its WAL into a temporary server,
// and reads every table. The restored data must contain the newest marker, a row that the primary writes each hour
// (markers.ts).
import { relative } from 'node:path';
import { monotonicMs, timeOfDayMs } from '../lib/host/clock.ts';
import { OperationalError } from '../lib/host/processes/exec.ts';
import { getOwnPid } from '../lib/host/processes/processes.ts';
import type { Job } from '../lib/jobs/job.ts';
import { lowerPriority, formatLastOutputLines, locateProgram, tryProgram } from '../lib/jobs/programs.ts';
import { formatSize } from '../lib/units/size.ts';
import type { Backup } from './wal/archive-contents/backups.ts';
import { findNewestMarker, planMarker } from './markers.ts';
import { examineDatabases, readAllRows } from './recovery/databases.ts';
import { locateRestoredData } from './recovery/plan.ts';
import { recover } from './recovery/recovery.ts';
import type { RestoredData } from './recovery/server.ts';
import type { Marker } from './rules/marker.ts';
import { selectBackup } from './rules/target.ts';
import { buildScratchPath, openBackupStore, type BackupStore } from './store.ts';
import { withWorkDirectory } from './work-directory.ts';

export type TrialRestorePlan = { readonly store: BackupStore; readonly backup: Backup; readonly marker: Marker };

/**
 * The maximum age of the marker row that a trial restore looks for. Finding an older row would not show that archiving
 * still works. The primary inserts such a row each hour, but not while an administrator's own backup command holds the
 * lock.
 */
const maxMarkerAgeMs = 12 * 3_600_000;

/**
 * Returns the newest marker row, and the newest backup before that row; undefined if either is missing. Throws if the
 * marker is too old.
 */
export async function planTrialRestore(job: Job): Promise<TrialRestorePlan | undefined> {
  const marker = await findNewestMarker(job.settings.data);
  if (marker === undefined) return undefined;
  if (timeOfDayMs() - Date.parse(marker.at) > maxMarkerAgeMs)
    throw new OperationalError(
      `the primary has archived no hourly test row (marker) since ${marker.at}. On the primary, run journalctl -u cfha-backup`,
    );
  const store = await openBackupStore(job);
  const backup = selectBackup(store.backups, store.lineage, { kind: 'lsn', at: marker.archived });
  return backup && { store, backup, marker };
}

const locateWork = (job: Job): string => buildScratchPath(job, 'cfha-proof');

/**
 * Returns the steps of a trial restore, for `--plan`; none without a backup that precedes the marker. The primary
 * writes a new marker.
 */
export async function describeTrialRestore(job: Job): Promise<readonly string[]> {
  const marker = await planMarker(job);
  const store = marker.length > 0 ? await openBackupStore(job) : undefined;
  const backup = store
    ? selectBackup(store.backups, store.lineage, { kind: 'latest' })
    : (await planTrialRestore(job))?.backup;
  if (backup === undefined) return [];
  return [
    ...marker,
    `restore the backup ${backup.id} (${formatSize(backup.bytes)}) into ${locateWork(job)}`,
    'read all its tables in a temporary server, and remove that directory',
  ];
}

const maxReportedFiles = 5;

/** A backup may have torn pages of free space maps and visibility maps, which the server resets when it reads them. */
const isSelfRepairing = (file: string): boolean => /_(fsm|vm)(\.\d+)?$/.test(file);

/**
 * Compares each page of the stopped copy with its checksum. Reading the tables touches no index, and pg_basebackup
 * skips a page whose header has a high LSN. Returns a sentence for each damaged file. Says so if pg_checksums cannot
 * read all pages, as without checksums or with a stray file. /
 */
async function findDamagedPages(job: Job, { plan, tablespaces }: RestoredData): Promise<readonly string[]> {
  const data = locateRestoredData(plan);
  await tablespaces.keep(); // until now, the links in pg_tblspc lead to the live tablespaces
  job.progress('reading all pages');
  const result = await tryProgram(job, [locateProgram(job, 'pg_checksums'), '--check', `--pgdata=${data}`]);
  if (!result.stdout.includes('Checksum operation completed'))
    job.progress(`the pages of the indexes were not all tested: ${formatLastOutputLines(result)}`);
  const failures = [...result.stderr.matchAll(/checksum verification failed in file "(.+?)",/g)];
  return [...new Set(failures.map(([, file = '']) => relative(data, file)))]
    .filter((file) => !isSelfRepairing(file))
    .slice(0, maxReportedFiles)
    .map((file) => `${file} has a damaged page`);
}

/**
 * Restores the backup into a temporary server. Throws if the restore fails, or if the restored data lack the marker row
 * or have an unreadable table or page.
 */
export async function runTrialRestore(job: Job, { store, backup, marker }: TrialRestorePlan): Promise<void> {
  await lowerPriority(job, getOwnPid());
  const beganMs = monotonicMs();
  const { seconds, read, problems } = await withWorkDirectory(locateWork(job), (work) =>
    recover(
      job,
      { store, backup, work, marker, purpose: 'trial', settings: {}, target: { kind: 'lsn', at: marker.archived } },
      {
        whileRunning: async ({ loggedLosses }) => {
          if (loggedLosses.length > 0)
            throw new OperationalError(`${loggedLosses.join('; ')}. Take a new backup: cfha backup take`);
          const seconds = Math.ceil((monotonicMs() - beganMs) / 1000);
          job.progress('reading all tables');
          return { seconds, ...(await examineDatabases(job, locateRestoredData({ work }), readAllRows)) };
        },
        afterwards: async (found, copy) => ({
          ...found,
          problems: [...found.problems, ...(await findDamagedPages(job, copy))],
        }),
      },
    ),
  );
  if (problems.length > 0)
    throw new OperationalError(
      `the restored data cannot be read: ${problems.join('; ')}. Run cfha scan on the node that took the backup`,
    );
  job.print(
    `The restore of ${backup.id} took ${seconds} s. The restored data contain the test row (marker) of ${marker.at}, and all tables are readable.`,
    { backup: backup.id, marker: marker.at, restore_seconds: seconds, databases: read },
  );
}
