// Copies a backup of Barman into a new data directory, and verifies the copy, which Barman does not do.
import { dirname, join } from 'node:path';
import { deleteFile, isMissing, renameFile } from '../../../lib/host/files/disk.ts';
import type { Job } from '../../../lib/jobs/job.ts';
import { expectFreeSpace, withWorkDirectory } from '../../work-directory.ts';
import { ToolError } from '../external/program.ts';
import type { TablespacePlacer } from '../tool.ts';
import { isCompressed, locateData, type Barman, type Chain } from './catalog.ts';
import type { StoredBackup } from './formats.ts';
import { hasManifest, verifyFiles } from './manifest.ts';

type Restore = {
  readonly chain: Chain;
  readonly directory: string;
  readonly placeTablespace: TablespacePlacer;
};

/** Files of the backup that Barman does not restore. */
const omittedPaths = ['log', 'pg_log', 'recovery.conf', 'tablespace_map'];

/** Throws `ToolError` if the backup is damaged. */
export async function restoreBackup(job: Job, barman: Barman, restore: Restore): Promise<void> {
  const { chain, directory, placeTablespace } = restore;
  const [backup] = chain;
  const obstacle = describeObstacle(backup);
  if (obstacle !== undefined) throw new ToolError(obstacle);
  // pg_combinebackup calculates new checksums, so the copy of a damaged incremental backup would pass.
  for (const one of chain.length === 1 ? [] : chain) await verifyFiles(job, locateData(barman, one));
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

/**
 * Returns a sentence if a backup cannot be restored safely. Barman splits --tablespace at the first colon, and restores
 * a tablespace without a matching rule into its original location.
 */
export function describeObstacle({ id, tablespaces }: StoredBackup): string | undefined {
  const { name } = tablespaces.find((one) => one.name.includes(':')) ?? {};
  return (
    name &&
    `Barman cannot move the tablespace "${name}" of the backup ${id}, because its name has a colon. Rename it, and take a backup`
  );
}

/**
 * Barman edits the settings, for example to `archive_command = false`, and keeps the backup's own files under other
 * names.
 */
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
