// Implements `cfha backup restore`: restores into a new directory, or into a temporary server that is removed when the command ends.
import { once } from 'node:events';
import { join } from 'node:path';
import { isMissing, readText as readFileText, renameFile } from '../lib/host/files/disk.ts';
import { OperationalError } from '../lib/host/processes/exec.ts';
import { describeError, type Job } from '../lib/jobs/job.ts';
import { locateProgram, tryProgram } from '../lib/jobs/programs.ts';
import { listConnectionOptions, queryServer } from '../lib/jobs/server.ts';
import { readText, requireRow } from '../lib/postgres/client/row.ts';
import { controlDataArgv, parseControlData, wasShutDownCleanly } from '../lib/postgres/data/controldata.ts';
import { buildHistoryFileName, correctLastParent } from '../lib/postgres/wal/timeline-history.ts';
import { findNewestMarker, writeMarker } from './markers.ts';
import { restoredServerPort, withRestoredServer, type RecoveryPlan } from './recovery.ts';
import { selectBackup, type RestoreTarget } from './rules/target.ts';
import { getBackupSettings, openBackupStore, type BackupStore } from './store.ts';
import { withWorkDirectory, writePrivateFile } from './work-directory.ts';
import type { Backup } from '../wal/archive-contents/backups.ts';

export type RestoreRequest = {
  readonly target: RestoreTarget;
  /** The ID of the backup to start from; by default `selectBackup` chooses the backup for the target. */
  readonly from: string | undefined;
  readonly timeline: number | undefined;
};

/** Restores into the new directory `into`. The data get that name only after the recovery has reached the target. */
export async function restoreIntoDirectory(job: Job, request: RestoreRequest, into: string): Promise<0> {
  if (!isMissing(into))
    throw new OperationalError(
      `${into} exists, or the user postgres cannot reach it. Name a new directory, such as ${job.home}/restored`,
    );
  const pgctl = locateProgram(job, 'pg_ctl');
  const reached = await withWorkDirectory(`${into}.cfha-unfinished`, async (work) => {
    const recovery = await planRecovery(job, request, work);
    const end = await withRestoredServer(job, recovery, () => queryRecoveryEnd(recovery));
    const control = await tryProgram(job, controlDataArgv(pgctl, recovery.data));
    if (!wasShutDownCleanly(control))
      throw new OperationalError('the restored server did not shut down cleanly. Run the same command again');
    correctNewHistory(recovery.data, parseControlData(control).timeline);
    renameFile(recovery.data, into);
    return end;
  });
  job.print(
    `${into} has ${reached.says}\nTo read it, as postgres: ${pgctl} -D ${into} start; psql -p ${restoredServerPort}`,
    { ...reached, directory: into },
  );
  return 0;
}

/** Corrects the history file of the timeline that the recovery has started. No server has archived or streamed that file yet. */
function correctNewHistory(data: string, timeline: number): void {
  const file = join(data, 'pg_wal', buildHistoryFileName(timeline));
  const text = readFileText(file);
  if (text === undefined)
    throw new OperationalError(`the recovery has not written ${file}. Run the same command again`);
  writePrivateFile(file, correctLastParent(text));
}

/** Runs the restored server until Ctrl-C, then removes its data. */
export async function restoreTemporarily(job: Job, request: RestoreRequest): Promise<0> {
  await withWorkDirectory(buildScratchPath(job, 'cfha-temporary'), async (work) => {
    const recovery = await planRecovery(job, request, work);
    await withRestoredServer(job, recovery, async () => {
      const [reached, options] = [await queryRecoveryEnd(recovery), listConnectionOptions(recovery.data)];
      job.print(
        `A temporary server has ${reached.says}\nTo read it, as postgres: psql ${options.join(' ')}\nCtrl-C removes the server and its data.`,
        { ...reached, options },
      );
      if (!job.signal.aborted) await once(job.signal, 'abort');
    });
  });
  return 0;
}

/** Returns the path of a work directory for restored data: in `backup.scratch`, or else in the service user's home directory. */
export const buildScratchPath = (job: Job, name: string): string =>
  join(getBackupSettings(job).scratch ?? job.home, name);

async function planRecovery(job: Job, { target, from, timeline }: RestoreRequest, work: string): Promise<RecoveryPlan> {
  // On the primary, `writeMarker` switches to a new WAL segment and waits for the archiver, so the archive gets the last commits. An error
  // is only reported, because a broken primary must not prevent the restore.
  await writeMarker(job).catch((error: unknown) =>
    job.progress(`the archive may lack the last commits: ${describeError(error)}`),
  );
  const marker =
    target.kind === 'latest' && timeline === undefined
      ? await findNewestMarker(job.settings.data).catch(() => undefined)
      : undefined;
  const store = await openBackupStore(job, timeline);
  const backup = requireBackup(store, { target, from });
  const [damage] = target.kind === 'latest' ? await store.tool.checkWal(backup, store.lineage) : [];
  if (damage !== undefined)
    throw new OperationalError(
      `[${damage.code}] ${damage.says}. The restore would lose all later commits. Name an earlier time or LSN with --to`,
    );
  return { store, backup, target, marker, data: join(work, 'data') };
}

function requireBackup({ backups, lineage }: BackupStore, { target, from }: Omit<RestoreRequest, 'timeline'>): Backup {
  const candidates = backups.filter(({ id }) => id === (from ?? id));
  if (target.kind === 'name' && candidates.length > 1)
    throw new OperationalError(
      `a recovery stops at the first restore point named ${target.name}. Use --from to name the last backup before the point that you want: see cfha backup list`,
    );
  const backup = selectBackup(candidates, lineage, target);
  if (backup === undefined)
    throw new OperationalError(
      `no backup${from === undefined ? '' : ` ${from}`} can be restored to that target on timeline ${lineage.timeline}. See cfha backup list`,
    );
  return backup;
}

async function queryRecoveryEnd({ data, backup }: RecoveryPlan) {
  const sql = `select pg_last_wal_replay_lsn()::text as lsn, coalesce(pg_last_xact_replay_timestamp()::text, '') as at`;
  const row = requireRow((await queryServer(data, sql))[0]);
  const [lsn, at] = [readText(row, 'lsn'), readText(row, 'at')];
  return {
    backup: backup.id,
    lsn,
    last_commit: at || null,
    says: `the data up to LSN ${lsn}; the last commit is ${at === '' ? `in the backup ${backup.id}` : `from ${at}`}`,
  };
}
