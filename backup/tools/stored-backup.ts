// Reads and copies one backup in cfha's own archive, the directory ARCHIVE/backups/ID. There, backup.json is the
// description (backup/wal/archive-contents/backups.ts), and data/ is the base backup. Each tablespace is the directory
// data/pg_tblspc/OID, so no link leads out of a backup. server.json has the server's tablespaces and settings. The
// backups of earlier releases lack that file, and have no tablespace.
import { basename, join } from 'node:path';
import * as z from 'zod';
import { listPaths } from '../../lib/host/files/directories.ts';
import { isMissing, readText, replaceWithSymlink } from '../../lib/host/files/disk.ts';
import { OperationalError, type Argv } from '../../lib/host/processes/exec.ts';
import type { Job } from '../../lib/jobs/job.ts';
import { locateProgram, runProgram } from '../../lib/jobs/programs.ts';
import { parseJson } from '../../lib/json.ts';
import { verifyBackupArgv } from '../../lib/postgres/data/base-backup.ts';
import { recordOf } from '../../lib/record-schema.ts';
import { buildBackupsPath, type Backup } from '../wal/archive-contents/backups.ts';
import { expectFreeSpace, makePrivateDirectory, removeTree } from '../work-directory.ts';
import type { TablespacePlacer } from './tool.ts';

const serverRecordSchema = z.object({
  tablespaces: z.array(
    z.object({ oid: z.string().regex(/^\d+$/), location: z.string().startsWith('/'), bytes: z.number() }),
  ),
  /** The settings from the server's configuration files, wherever those files are. */
  settings: recordOf(z.string()),
  /** A sentence about a file that the server had lost before the backup. */
  loss: z.string().optional(),
});

export type ServerRecord = z.infer<typeof serverRecordSchema>;

export const serverRecordName = 'server.json';

export const buildBackupDataPath = (archive: string, id: string): string => join(buildBackupsPath(archive), id, 'data');

/** Returns the pg_verifybackup command for the backup in the directory `data`. */
export const verifyArgv = (job: Job, data: string): Argv => verifyBackupArgv(locateProgram(job, 'pg_ctl'), data, true);

const locateServerRecord = (archive: string, id: string): string =>
  join(buildBackupsPath(archive), id, serverRecordName);

/**
 * Without server.json, the locations are unknown. Any location serves a restore that keeps the tablespaces in its own
 * directory.
 */
function listUnrecordedTablespaces(archive: string, id: string): ServerRecord['tablespaces'] {
  return listPaths(join(buildBackupDataPath(archive, id), 'pg_tblspc'))
    .map((path) => basename(path))
    .filter((name) => /^\d+$/.test(name))
    .map((oid) => ({ oid, location: `/cfha-unknown-location/${oid}`, bytes: 0 }));
}

/** Returns a backup's server.json, or else why that file is unusable. */
function inspectServerRecord(archive: string, id: string): ServerRecord | { readonly problem: string } {
  const file = locateServerRecord(archive, id);
  if (isMissing(file)) return { tablespaces: listUnrecordedTablespaces(archive, id), settings: {} };
  return serverRecordSchema.safeParse(parseJson(readText(file))).data ?? { problem: `${file} is unreadable` };
}

/**
 * Returns what a backup lacks although pg_verifybackup accepts it; undefined if its server.json shows no such thing.
 */
export function findRecordProblem(archive: string, id: string): string | undefined {
  const record = inspectServerRecord(archive, id);
  if ('problem' in record) return record.problem;
  const file = locateServerRecord(archive, id);
  if (isMissing(file) && record.tablespaces.length > 0)
    return `${file} is missing, so the locations of the backup’s tablespaces are unknown`;
  return record.loss && `the backup ${id} lacks data that its server had lost (${record.loss})`;
}

export function readServerRecord(archive: string, { id }: Backup): ServerRecord {
  const record = inspectServerRecord(archive, id);
  if ('problem' in record) throw new OperationalError(`${record.problem}. Name another backup with --from`);
  return record;
}

type BackupCopy = { readonly backup: Backup; readonly into: string; readonly place: TablespacePlacer };

/** Verifies a backup, and creates the data directory `into` from it. */
export async function copyStoredBackup(job: Job, archive: string, { backup, into, place }: BackupCopy): Promise<void> {
  const data = buildBackupDataPath(archive, backup.id);
  const chain = [...(backup.parent === undefined ? [] : [buildBackupDataPath(archive, backup.parent)]), data];
  // A backup may have lost an empty directory. pg_verifybackup notices the loss of any other.
  for (const one of chain) await runProgram(job, verifyArgv(job, one));
  const { tablespaces } = readServerRecord(archive, backup);
  makePrivateDirectory(into);
  if (backup.parent === undefined) {
    const placed = tablespaces.map(({ oid }) => join(data, 'pg_tblspc', oid));
    const others = listPaths(join(data, 'pg_tblspc')).filter((path) => !placed.includes(path));
    await copyInto(
      job,
      into,
      listPaths(data).filter((path) => path !== join(data, 'pg_tblspc')),
    );
    await copyInto(job, makePrivateDirectory(join(into, 'pg_tblspc')), others);
  } else {
    expectFreeSpace([{ directory: into, bytes: backup.bytes }]); // the tablespaces are combined here, and then moved
    makePrivateDirectory(join(data, 'pg_tblspc')); // pg_combinebackup fails if the backup has lost this empty directory
    await runProgram(job, [locateProgram(job, 'pg_combinebackup'), '--no-sync', `--output=${into}`, ...chain]);
  }
  for (const tablespace of tablespaces) {
    const link = join(into, 'pg_tblspc', tablespace.oid);
    const directory = place(tablespace);
    if (backup.parent === undefined) await copyInto(job, directory, listPaths(join(data, 'pg_tblspc', tablespace.oid)));
    else if (!isMissing(link))
      await runProgram(job, ['mv', `--target-directory=${directory}`, '--', ...listPaths(link)]);
    await removeTree(link);
    replaceWithSymlink(link, directory);
  }
}

async function copyInto(job: Job, directory: string, paths: readonly string[]): Promise<void> {
  if (paths.length > 0)
    await runProgram(job, [
      'cp',
      '-r',
      '--preserve=mode',
      '--reflink=auto',
      `--target-directory=${directory}`,
      '--',
      ...paths,
    ]);
}
