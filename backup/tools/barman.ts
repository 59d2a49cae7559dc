// Takes and restores backups with Barman 2.12 or later, which runs on the nodes. Barman's own configuration sets the directory and the
// retention. https://docs.pgbarman.org/
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Job } from '../../lib/jobs/job.ts';
import type { Backup } from '../../wal/archive-contents/backups.ts';
import { openArchive } from './barman/archive.ts';
import { query, readCatalog, type Barman, type Catalog } from './barman/catalog.ts';
import { checkStore, listFailedChecks } from './barman/check.ts';
import { directoriesSchema } from './barman/formats.ts';
import { restoreBackup } from './barman/restore.ts';
import { catchToolError, openToolProgram, ToolError } from './external/program.ts';
import { checkToolWal, copyArchivedFile } from './external/wal-check.ts';
import type { BackupTool } from './tool.ts';

export function openBarman(job: Job, server: string): BackupTool {
  const program = { ...openToolProgram(job, ['barman']), server };
  let opened: Barman | undefined;
  let lastCatalog: Catalog | undefined;
  const getBarman = async () =>
    (opened ??= { ...program, directories: await query(program, directoriesSchema, ['show-server']) });
  const refreshCatalog = async () => (lastCatalog = await readCatalog(await getBarman(), lastCatalog?.backups ?? []));
  const getCatalog = async () => lastCatalog ?? refreshCatalog();
  const getArchive = async () => openArchive(await getBarman());
  const locate = async ({ id }: Backup) => {
    const stored = (await getCatalog()).backups.find((one) => one.id === id);
    if (stored === undefined) throw new OperationalError(`Barman no longer lists the backup ${id}`);
    return stored;
  };
  return {
    list: async () => {
      // Barman refuses a first backup until it has moved a WAL file out of `incoming`. A restore works without that move.
      const moved = await catchToolError(program.run('archive-wal', server));
      if (moved instanceof ToolError) program.warn(moved.message);
      return (await refreshCatalog()).backups;
    },
    take: async () => takeBackup(await getBarman()),
    checkBackups: async () => checkStore(job, await getBarman(), await getCatalog()),
    checkWal: async (backup, lineage) =>
      checkToolWal(job, await getArchive(), { backup, lineage, backups: (await getCatalog()).backups }),
    listTablespaces: async (backup) => (await locate(backup)).tablespaces,
    fetch: async (backup, directory, placeTablespace) =>
      restoreBackup(job, await getBarman(), { backup: await locate(backup), directory, placeTablespace }),
    listWal: async () => (await getArchive()).list(),
    fetchWal: async (name, path) => copyArchivedFile(await getArchive(), name, path),
  };
}

/** If one of its checks fails, Barman refuses the backup without naming the check. So the error has the failed checks as well. */
async function takeBackup(barman: Barman): Promise<void> {
  const options = ['--immediate-checkpoint', '--wait', '--wait-timeout=3600'];
  const result = await catchToolError(barman.run('backup', ...options, barman.server));
  if (!(result instanceof ToolError)) return;
  const causes = (await listFailedChecks(barman)).map(({ says }) => says);
  throw new OperationalError([result.message, ...causes].join('; '));
}
