// Takes backups with pg_basebackup, and stores them in the directory of cfha's own WAL archive (`cfha wal`). A backup's directory is
// renamed to the backup's ID only when the backup is complete, verified and flushed with fsync.
import { statSync } from 'node:fs';
import { hostname } from 'node:os';
import { basename, join } from 'node:path';
import * as z from 'zod';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { readTail } from '../../lib/host/files/bounded-read.ts';
import { listDirectory, renameFile, syncDirectory } from '../../lib/host/files/disk.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { getInvokedPath } from '../../lib/host/processes/own-executable.ts';
import { describeError, type Job } from '../../lib/jobs/job.ts';
import {
  locateProgram,
  maxProgramHours,
  formatLastOutputLines,
  runProgram,
  tryProgram,
} from '../../lib/jobs/programs.ts';
import { listConnectionOptions, queryServer } from '../../lib/jobs/server.ts';
import type { JobSettings } from '../../lib/jobs/settings.ts';
import { parseJson } from '../../lib/json.ts';
import { readBoolean, readCount, readText, requireRow } from '../../lib/postgres/client/row.ts';
import { verifyBackupArgv } from '../../lib/postgres/data/base-backup.ts';
import { requireSameSystemId } from '../../wal/archive-changes.ts';
import {
  formatBackupDescription,
  buildBackupsPath,
  lsnSchema,
  readBackupCatalog,
  type Backup,
} from '../../wal/archive-contents/backups.ts';
import { readArchiveMark } from '../../wal/archive-contents/mark.ts';
import { nodeFileSystem } from '../../wal/disk.ts';
import { dayMs, planExpiry } from '../rules/retention.ts';
import { expectFreeSpace, withWorkDirectory, writePrivateFile } from '../work-directory.ts';
import { checkArchivedWal } from './archive-wal.ts';
import type { BackupTool, Damage } from './tool.ts';
import type { Lineage } from '../rules/target.ts';

export function openPgBasebackup(job: Job, { directory, keepDays }: NonNullable<JobSettings['archive']>): BackupTool {
  readArchiveMark(nodeFileSystem, directory);
  return {
    list: () => Promise.resolve(readBackupCatalog(directory).backups),
    take: async (parent, lineage) => {
      // Expired backups are removed before the new backup is taken. In the opposite order, a full disk would make every backup fail before
      // any space is freed.
      for (const name of listStaleWorkDirectories(directory)) await removeBackup(job, directory, name);
      await removeExpiredBackups(job, { directory, keepDays }, lineage);
      await takeBackup(job, directory, parent);
    },
    checkBackups: () => checkBackups(job, directory),
    checkWal: (backup, lineage) => checkArchivedWal(job, { directory, backup, lineage }),
    fetch: async ({ id, parent }, into) => {
      const chain = [...(parent === undefined ? [] : [parent]), id].map((one) => buildBackupDataPath(directory, one));
      for (const data of chain) await runProgram(job, verifyArgv(job, data));
      await runProgram(
        job,
        parent === undefined
          ? ['cp', '-rT', '--preserve=mode', '--reflink=auto', ...chain, into]
          : [locateProgram(job, 'pg_combinebackup'), `--output=${into}`, ...chain],
      );
    },
    fetchWalArgv: (name, path) => [getInvokedPath(), 'wal', 'restore', name, path, '--directory', directory],
  };
}

const buildBackupDataPath = (archive: string, id: string): string => join(buildBackupsPath(archive), id, 'data');
/**
 * Returns the directory in the archive into which this node writes a backup until the backup is complete. Each node has its own such
 * directory, and empties it before the next backup.
 */
const buildUnfinishedPath = (archive: string): string => join(buildBackupsPath(archive), `unfinished-${hostname()}`);
/** Returns the pg_verifybackup command for the backup in the directory `data`. */
const verifyArgv = (job: Job, data: string) => verifyBackupArgv(locateProgram(job, 'pg_ctl'), data, true);

const serverFactsSql = `select (select sum(pg_database_size(oid)) from pg_database)::float8 as bytes,
 (select system_identifier::text from pg_control_system()) as system_id,
 coalesce(current_setting('summarize_wal', true) = 'on', false) as summarizes`;

/** Takes an incremental backup on top of `full` if that is possible, and otherwise a full backup. */
async function takeBackup(job: Job, archive: string, full: Backup | undefined): Promise<void> {
  const source = requireRow((await queryServer(job.settings.data, serverFactsSql))[0]);
  requireSameSystemId(archive, readText(source, 'system_id'));
  if (listDirectory(join(job.settings.data, 'pg_tblspc')).length > 0)
    throw new OperationalError(
      'the server has tablespaces, which cfha cannot restore without overwriting the originals. Use pgBackRest or Barman directly, without cfha',
    );
  const bytes = readCount(source, 'bytes');
  if (full !== undefined && readBoolean(source, 'summarizes'))
    try {
      await runProgram(job, verifyArgv(job, buildBackupDataPath(archive, full.id)));
      return await runPgBasebackup(job, archive, { parent: full.id, bytes });
    } catch (error) {
      // An incremental backup needs the WAL summaries since the full backup. A server may lack them after a failover, or after it was
      // rebuilt from a base backup.
      job.signal.throwIfAborted();
      job.progress(`taking a full backup, because an incremental one is impossible: ${describeError(error)}`);
    }
  await runPgBasebackup(job, archive, { parent: undefined, bytes });
}

function runPgBasebackup(
  job: Job,
  archive: string,
  { parent, bytes }: Pick<Backup, 'parent' | 'bytes'>,
): Promise<void> {
  const id = new Date(timeOfDayMs()).toISOString().replaceAll(/[-:]|\.\d+/g, '');
  return withWorkDirectory(buildUnfinishedPath(archive), async (work) => {
    const data = join(work, 'data');
    expectFreeSpace(archive, bytes); // if all tables were rewritten, an incremental backup is as large as a full one
    await runProgram(job, [
      locateProgram(job, 'pg_basebackup'),
      ...listConnectionOptions(job.settings.data),
      ...[`--pgdata=${data}`, `--label=cfha ${id}`, '--wal-method=stream', '--checkpoint=fast', '--progress'],
      ...(parent === undefined ? [] : [`--incremental=${buildBackupDataPath(archive, parent)}/backup_manifest`]),
    ]);
    const backup = { id, parent, bytes, endedMs: timeOfDayMs(), ...readBackupEnd(data) };
    await runProgram(job, verifyArgv(job, data));
    writePrivateFile(join(work, 'backup.json'), formatBackupDescription(backup));
    renameFile(work, join(buildBackupsPath(archive), id));
    syncDirectory(buildBackupsPath(archive));
  });
}

const walRangesSchema = z.array(z.object({ Timeline: z.number(), 'End-LSN': lsnSchema }));

/**
 * Returns the timeline and the LSN at which a backup ends. Only the tail of backup_manifest is read, because the WAL ranges come after the
 * long list of files. https://www.postgresql.org/docs/current/backup-manifest-wal-ranges.html
 */
function readBackupEnd(data: string): Pick<Backup, 'timeline' | 'end'> {
  const [, text] = /"WAL-Ranges": (\[[^\]]*\])/.exec(readTail(join(data, 'backup_manifest'), 65_536) ?? '') ?? [];
  const last = walRangesSchema
    .safeParse(parseJson(text))
    .data?.toSorted((a, b) => a.Timeline - b.Timeline)
    .at(-1);
  if (last === undefined) throw new OperationalError(`${data}/backup_manifest has no valid WAL-Ranges`);
  return { timeline: last.Timeline, end: last['End-LSN'] };
}

async function removeExpiredBackups(
  job: Job,
  { directory, keepDays }: NonNullable<JobSettings['archive']>,
  lineage: Lineage,
): Promise<void> {
  const { backups, unreadable } = readBackupCatalog(directory);
  const catalog = { backups, unreadable: unreadable.map((folder) => basename(folder)) };
  const { expired, mustBeIntact } = planExpiry(catalog, lineage, timeOfDayMs() - keepDays * dayMs);
  if (expired.length > 0 && (await areBackupsIntact(job, directory, mustBeIntact)))
    for (const id of expired) await removeBackup(job, directory, id);
}

/**
 * Returns the names of work directories that other nodes have left behind in a failed backup. A directory counts as left behind if it is
 * older than the time limit of a backup.
 */
function listStaleWorkDirectories(archive: string): readonly string[] {
  const sinceMs = timeOfDayMs() - maxProgramHours * 3_600_000;
  return listDirectory(buildBackupsPath(archive)).filter((name) => {
    const path = join(buildBackupsPath(archive), name);
    const isFromOtherNode = name.startsWith('unfinished-') && path !== buildUnfinishedPath(archive);
    return isFromOtherNode && (statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? Infinity) < sinceMs;
  });
}

/**
 * Returns true if these backups and their parents pass pg_verifybackup. Backups expire only if the oldest and the newest remaining backup
 * are intact. If one of the two is damaged, an expired backup may be the only way to restore the start of the retention period.
 */
async function areBackupsIntact(job: Job, archive: string, backups: readonly Backup[]): Promise<boolean> {
  for (const id of new Set(backups.flatMap(({ id, parent }) => [parent ?? id, id])))
    if ((await tryProgram(job, verifyArgv(job, buildBackupDataPath(archive, id)))).code !== 0) {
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

async function checkBackups(job: Job, archive: string): Promise<readonly Damage[]> {
  const { backups, unreadable } = readBackupCatalog(archive);
  const problems = unreadable.map((folder) => `${folder}/backup.json is unreadable`);
  for (const { id, parent } of backups) {
    const result = await tryProgram(job, verifyArgv(job, buildBackupDataPath(archive, id)));
    if (result.code !== 0)
      problems.push(`${buildBackupsPath(archive)}/${id} is damaged: ${formatLastOutputLines(result)}`);
    if (parent !== undefined && !backups.some((one) => one.id === parent))
      problems.push(`the backup ${id} is based on ${parent}, which is missing`);
  }
  return problems.map((says) => ({ code: 'BACKUP_DAMAGED', says }));
}
