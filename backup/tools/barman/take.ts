// Takes a backup with Barman, and sees to it that Barman gets the backup's last WAL.
import { setTimeout as sleep } from 'node:timers/promises';
import { listDirectory } from '../../../lib/host/files/disk.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import type { Job } from '../../../lib/jobs/job.ts';
import { writeMarker } from '../../markers.ts';
import { catchToolError, ToolError } from '../external/program.ts';
import type { BackupOrder } from '../tool.ts';
import { query, type Barman } from './catalog.ts';
import { listFailedChecks } from './check.ts';
import { backupListSchema } from './formats.ts';

/**
 * `barman backup --wait` does not serve. From PostgreSQL 17 on, Barman takes the segment after the backup for the last
 * one, and an idle server never completes that segment. The marker completes it.
 */
export async function takeBackup(job: Job, barman: Barman, order: BackupOrder): Promise<void> {
  expectNoDoubt(barman, order);
  // Barman refuses a first backup until it has moved a WAL file out of `incoming`.
  await moveWal(barman);
  const result = await catchToolError(barman.run('backup', '--immediate-checkpoint', barman.server));
  if (result instanceof ToolError) {
    // If one of its checks fails, Barman refuses the backup without naming the check.
    const causes = (await listFailedChecks(barman)).map(({ says }) => says);
    throw new OperationalError([result.message, ...causes].join('; '));
  }
  if ((await listWaiting(barman)).length === 0) return;
  await writeMarker(job);
  await waitForWal(job, barman);
}

export function planBackup(barman: Barman, order: BackupOrder): readonly string[] {
  expectNoDoubt(barman, order);
  return [`run barman backup ${barman.server}`];
}

function expectNoDoubt(barman: Barman, { doubt }: BackupOrder): void {
  if (doubt !== undefined)
    throw new OperationalError(
      `${doubt}, and after a new backup Barman may remove the complete ones. Run cfha scan. To save the remaining data anyway: barman backup ${barman.server}`,
    );
}

async function moveWal(barman: Barman): Promise<void> {
  const moved = await catchToolError(barman.run('archive-wal', barman.server));
  if (moved instanceof ToolError) barman.warn(moved.message);
}

const listWaiting = async (barman: Barman): Promise<readonly string[]> =>
  (await query(barman, backupListSchema, ['list-backup'])).flatMap(({ backup_id: id, status }) =>
    status === 'WAITING_FOR_WALS' ? id : [],
  );

const maxIdleRounds = 30;

/** `barman cron` may hold the lock for moving WAL. So the wait lasts as long as `incoming` changes. */
async function waitForWal({ signal }: Job, barman: Barman): Promise<void> {
  for (let [idleRounds, oldest] = [0, '']; ; await sleep(2000, undefined, { signal })) {
    await moveWal(barman);
    for (const id of await listWaiting(barman)) await barman.run('check-backup', barman.server, id);
    const waiting = await listWaiting(barman);
    if (waiting.length === 0) return;
    const [first = ''] = listDirectory(barman.settings.incoming_wals_directory).toSorted();
    [idleRounds, oldest] = first > oldest ? [0, first] : [idleRounds + 1, oldest];
    if (idleRounds === maxIdleRounds)
      throw new OperationalError(
        `Barman has not received the WAL of the backup ${waiting.join(', ')}. archive_command must copy WAL into ${barman.settings.incoming_wals_directory}`,
      );
  }
}
