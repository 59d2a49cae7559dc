// pg_basebackup follows only pg_wal and the links in pg_tblspc. For any other link it warns, and succeeds without the
// data behind it. Source: PostgreSQL src/backend/backup/basebackup.c (sendDir).
import { lstatSync } from 'node:fs';
import { basename, join } from 'node:path';
import { listPaths } from '../../lib/host/files/directories.ts';

/** The directories without whose content a server lacks rows. */
export const dataFolders = ['base', 'global', 'pg_xact', 'pg_multixact', 'pg_twophase'];

/** Returns a sentence about the first link to data that pg_basebackup would skip. */
export function findSkippedLink(data: string): string | undefined {
  const tablespaces = listPaths(join(data, 'pg_tblspc'))
    .flatMap(listPaths)
    .filter((path) => basename(path).startsWith('PG_'));
  const [link] = [...dataFolders.map((name) => join(data, name)), ...tablespaces].flatMap(listLinks);
  return link && `pg_basebackup skips the symbolic link ${link}. Put its target in its place`;
}

/** The server may remove files meanwhile. No backup has its temporary files. */
function listLinks(path: string): readonly string[] {
  const entry = lstatSync(path, { throwIfNoEntry: false });
  if (entry === undefined || basename(path).startsWith('pgsql_tmp')) return [];
  if (entry.isSymbolicLink()) return [path];
  return entry.isDirectory() ? listPaths(path).flatMap(listLinks) : [];
}
