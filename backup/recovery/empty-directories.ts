// Creates the empty directories that a server needs. No manifest lists them, and a copy through an object store loses
// them.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { readText } from '../../lib/host/files/disk.ts';
import type { Result } from '../../lib/host/processes/exec.ts';
import { makePrivateDirectory } from '../work-directory.ts';

/** The server creates the directories below pg_wal itself. */
const requiredDirectories = [
  'pg_commit_ts',
  'pg_dynshmem',
  'pg_logical/mappings',
  'pg_logical/snapshots',
  'pg_multixact/members',
  'pg_multixact/offsets',
  'pg_notify',
  'pg_replslot',
  'pg_serial',
  'pg_snapshots',
  'pg_stat',
  'pg_stat_tmp',
  'pg_subtrans',
  'pg_tblspc',
  'pg_twophase',
  'pg_wal',
];

export function createEmptyDirectories(data: string): void {
  for (const name of requiredDirectories) makePrivateDirectory(join(data, name));
}

/**
 * Gives each empty one of the directories `tablespaces` the subdirectory of the data's version. `control`:
 * pg_controldata's output.
 */
export function createVersionDirectories(data: string, control: Result, tablespaces: readonly string[]): void {
  const major = Number(readText(join(data, 'PG_VERSION')));
  const catalog = Number(/^Catalog version number: +(\d+)/m.exec(control.stdout)?.[1]);
  for (const directory of tablespaces)
    if (readdirSync(directory).length === 0) makePrivateDirectory(join(directory, `PG_${major}_${catalog}`));
}
