// Copies a backup of Barman into a new data directory, and verifies the copy, which Barman does not do.
import { dirname, join } from 'node:path';
import { deleteFile, isMissing, renameFile } from '../../../lib/host/files/disk.ts';
import type { Job } from '../../../lib/jobs/job.ts';
import { expectFreeSpace, withWorkDirectory } from '../../work-directory.ts';
import type { TablespacePlacer } from '../tool.ts';
import { isCompressed, type Barman } from './catalog.ts';
import type { StoredBackup } from './formats.ts';
import { hasManifest, verifyFiles } from './manifest.ts';

type Restore = {
  readonly backup: StoredBackup;
  readonly directory: string;
  readonly placeTablespace: TablespacePlacer;
};

/** Files of the backup that Barman does not restore. */
const omittedPaths = ['log', 'pg_log', 'recovery.conf', 'tablespace_map'];

/** Throws `ToolError` if the backup is damaged. */
export async function restoreBackup(job: Job, barman: Barman, restore: Restore): Promise<void> {
  const { backup, directory, placeTablespace } = restore;
  const mapping = backup.tablespaces.map((one) => `--tablespace=${one.name}:${placeTablespace(one)}`);
  const stagingOptions = [
    ...(isCompressed(barman, backup) ? ['--recovery-staging-path'] : []),
    ...(backup.parent === undefined ? [] : ['--local-staging-path']),
  ];
  if (stagingOptions.length > 0) expectFreeSpace([{ directory: dirname(directory), bytes: 2 * backup.bytes }]);
  await withWorkDirectory(`${directory}-staging`, (staging) => {
    const options = [...mapping, ...stagingOptions.map((option) => `${option}=${staging}`)];
    // --get-wal keeps Barman from copying all later WAL into the directory.
    return barman.run('recover', '--get-wal', ...options, barman.server, backup.id, directory);
  });
  undoChanges(directory, backup);
  if (hasManifest(directory)) await verifyFiles(job, directory, omittedPaths);
  else barman.warn(`the files of the backup ${backup.id} cannot be verified, because it has no backup_manifest`);
}

/** Barman edits the settings, for example to `archive_command = false`, and keeps the backup's own files under other names. */
function undoChanges(directory: string, { id }: StoredBackup): void {
  const originalNames = {
    'postgresql.conf.origin': 'postgresql.conf',
    'postgresql.auto.conf.origin': 'postgresql.auto.conf',
    [`backup_manifest.${id}`]: 'backup_manifest',
  };
  for (const [name, original] of Object.entries(originalNames))
    if (!isMissing(join(directory, name))) renameFile(join(directory, name), join(directory, original));
  deleteFile(join(directory, '.barman-recover.info'));
}
