// Implements `cfha backup prove`, the restore proof: restores the newest backup with its WAL into a temporary server, and reads every
// table. The restored data must contain the newest marker, a row that the primary writes each hour (markers.ts).
import { join } from 'node:path';
import { monotonicMs, timeOfDayMs } from '../lib/host/clock.ts';
import { OperationalError } from '../lib/host/processes/exec.ts';
import { getOwnPid } from '../lib/host/processes/processes.ts';
import type { Job } from '../lib/jobs/job.ts';
import { locateProgram, lowerPriority, runProgram } from '../lib/jobs/programs.ts';
import { listConnectionOptions } from '../lib/jobs/server.ts';
import type { Backup } from '../wal/archive-contents/backups.ts';
import { findNewestMarker, type Marker } from './markers.ts';
import { withRestoredServer } from './recovery.ts';
import { buildScratchPath } from './restore.ts';
import { selectBackup } from './rules/target.ts';
import { openBackupStore, type BackupStore } from './store.ts';
import { withWorkDirectory } from './work-directory.ts';

export type TrialRestorePlan = { readonly store: BackupStore; readonly backup: Backup; readonly marker: Marker };

/**
 * The maximum age of the marker row that a trial restore looks for. Finding an older row would not show that archiving still works. The
 * primary inserts such a row each hour, but the limit is 12 hours. The reason is that one systemd service inserts the rows and takes the
 * backups, so a long backup delays the next row.
 */
const maxMarkerAgeMs = 12 * 3_600_000;

/**
 * Returns the newest marker row, and the newest backup before that row; undefined if either is missing. Throws if the marker is too old.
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

/**
 * Restores the backup into a temporary server. Throws if the restore fails, or if the restored data lack the marker row or have an
 * unreadable table.
 */
export async function runTrialRestore(job: Job, { store, backup, marker }: TrialRestorePlan): Promise<void> {
  await lowerPriority(job, getOwnPid());
  const beganMs = monotonicMs();
  await withWorkDirectory(buildScratchPath(job, 'cfha-proof'), (work) => {
    const data = join(work, 'data');
    return withRestoredServer(
      job,
      { store, backup, data, marker, target: { kind: 'lsn', at: marker.archived } },
      async () => {
        const seconds = Math.ceil((monotonicMs() - beganMs) / 1000);
        job.progress('reading all tables');
        await runProgram(job, [
          locateProgram(job, 'pg_dumpall'),
          ...listConnectionOptions(data),
          '--no-sync',
          '--file=/dev/null',
        ]);
        job.print(
          `The restore of ${backup.id} took ${seconds} s. The restored data contain the test row (marker) of ${marker.at}, and all tables are readable.`,
          { backup: backup.id, marker: marker.at, restore_seconds: seconds },
        );
      },
    );
  });
}
