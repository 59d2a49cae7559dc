// pg_basebackup follows only pg_wal and the links in pg_tblspc. For any other link it warns, and succeeds without the data behind it.
// Source: PostgreSQL src/backend/backup/basebackup.c (sendDir).
import { join } from 'node:path';
import { isMissing, listDirectory } from '../../lib/host/files/disk.ts';
import type { Job } from '../../lib/jobs/job.ts';
import { runProgram } from '../../lib/jobs/programs.ts';

/** The directories without whose content a server lacks rows. */
export const dataFolders = ['base', 'global', 'pg_xact', 'pg_multixact', 'pg_twophase'];

/** Returns a sentence about the first link to data that pg_basebackup would skip. */
export async function findSkippedLink(job: Job): Promise<string | undefined> {
  const { data } = job.settings;
  const tablespaces = listPaths(join(data, 'pg_tblspc'), '').flatMap((link) => listPaths(link, 'PG_'));
  const roots = [...dataFolders.map((name) => join(data, name)).filter((path) => !isMissing(path)), ...tablespaces];
  if (roots.length === 0) return undefined;
  const butTemporary = ['-name', 'pgsql_tmp*', '-prune', '-o'];
  const firstLink = ['-type', 'l', '-print', '-quit'];
  const link = (
    await runProgram(job, ['find', ...roots, '-ignore_readdir_race', ...butTemporary, ...firstLink])
  ).trim();
  return link === '' ? undefined : `pg_basebackup skips the symbolic link ${link}. Put its target in its place`;
}

const listPaths = (directory: string, prefix: string): readonly string[] =>
  listDirectory(directory)
    .filter((name) => name.startsWith(prefix))
    .map((name) => join(directory, name));
