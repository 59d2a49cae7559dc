// Presents the two archives of a site as one backup tool: the site's own archive, and the read-only mirror of the other site's archive.
// After a failover, a restore needs a backup and WAL from one archive, and the later WAL from the other.
import { join } from 'node:path';
import { replaceWithSymlink } from '../../lib/host/files/disk.ts';
import { getInvokedPath } from '../../lib/host/processes/own-executable.ts';
import type { Job } from '../../lib/jobs/job.ts';
import { readBackupCatalog, type Backup } from '../../wal/archive-contents/backups.ts';
import { listArchive } from '../../wal/archive-contents/listing.ts';
import { readArchiveMark } from '../../wal/archive-contents/mark.ts';
import { nodeFileSystem } from '../../wal/disk.ts';
import { formatError } from '../../wal/outcome.ts';
import { withTemporaryDirectory } from '../work-directory.ts';
import { checkArchivedWal } from './archive-wal.ts';
import { openPgBasebackup } from './pg-basebackup.ts';
import type { BackupTool } from './tool.ts';

type MirroredArchive = { readonly directory: string; readonly mirror: string; readonly keepDays: number };

/** New backups go into `directory`. Only backups in `directory` expire and are checked, because the other site does that for its own. */
export function openMirroredArchive(job: Job, archive: MirroredArchive): BackupTool {
  const { directory, keepDays } = archive;
  const open = (one: string): BackupTool => openPgBasebackup(job, { directory: one, keepDays });
  const readable = listReadableArchives(job, archive);
  const [first = directory, last = first] = readable;
  const findArchive = ({ id }: Backup): string =>
    readBackupCatalog(first).backups.some((one) => one.id === id) ? first : last;
  const { checkBackups } = open(first);
  return {
    checkBackups,
    list: () => Promise.resolve(mergeBackups(readable.flatMap((one) => readBackupCatalog(one).backups))),
    take: (parent, lineage) =>
      open(directory).take(parent && findArchive(parent) === directory ? parent : undefined, lineage),
    checkWal: (backup, lineage) =>
      withTemporaryDirectory((folder) => {
        linkWalFiles(readable, folder);
        return checkArchivedWal(job, { directory: folder, backup, lineage, label: readable.join(' with ') });
      }),
    fetch: (backup, into) => open(findArchive(backup)).fetch(backup, into),
    fetchWalArgv: (name, path) => [getInvokedPath(), 'wal', 'restore', name, path, `--directory=${first}`, `--mirror=${last}`], // prettier-ignore
  };
}

/** Returns the archives that can be read and belong to one database cluster, the site's own first. Reports the others. */
function listReadableArchives({ progress }: Job, { directory, mirror }: MirroredArchive): readonly string[] {
  const marked = [...new Set([directory, mirror])].flatMap((path) => {
    try {
      return { path, systemId: readArchiveMark(nodeFileSystem, path).systemId };
    } catch (error) {
      progress(`continuing without ${path}, which is no readable archive: ${formatError(error)}`);
      return [];
    }
  });
  return marked.flatMap(({ path, systemId }) => {
    if (systemId === marked[0]?.systemId) return path;
    progress(`continuing without ${path}, which is the archive of system ${systemId}`);
    return [];
  });
}

/** Returns each backup once, the oldest first. Both paths may lead to the same directory. */
function mergeBackups(backups: readonly Backup[]): readonly Backup[] {
  return backups
    .filter(({ id }, n) => backups.findIndex((one) => one.id === id) === n)
    .toSorted((a, b) => a.id.localeCompare(b.id));
}

/** Links the WAL files of all archives into one folder, because pg_waldump reads only one. For equal names, the first archive counts. */
function linkWalFiles(archives: readonly string[], folder: string): void {
  const files = archives.flatMap((one) => listArchive(one).files.map(({ name }) => [name, join(one, name)] as const));
  for (const [name, path] of new Map(files.toReversed())) replaceWithSymlink(join(folder, name), path);
}
