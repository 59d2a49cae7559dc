// Takes and restores backups with Barman 2.12 or later, which runs on the nodes. Barman's own configuration sets the directory and the
// retention. https://docs.pgbarman.org/
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Job } from '../../lib/jobs/job.ts';
import type { Backup } from '../../wal/archive-contents/backups.ts';
import { openArchive } from './barman/archive.ts';
import { measureTablespaces, query, readCatalog, type Barman, type Catalog, type Chain } from './barman/catalog.ts';
import { checkStore } from './barman/check.ts';
import { directoriesSchema } from './barman/formats.ts';
import { restoreBackup } from './barman/restore.ts';
import { planBackup, takeBackup } from './barman/take.ts';
import { openWalAccess } from './external/archive.ts';
import { openToolProgram } from './external/program.ts';
import { checkToolWal } from './external/wal-check.ts';
import type { BackupTool } from './tool.ts';

export function openBarman(job: Job, server: string): BackupTool {
  const program = { ...openToolProgram(job, ['barman'], /classified as WAITING_FOR_WALS/), server };
  let opened: Barman | undefined;
  let lastCatalog: Catalog | undefined;
  const getBarman = async () =>
    (opened ??= { ...program, directories: await query(program, directoriesSchema, ['show-server']) });
  const refreshCatalog = async () => (lastCatalog = await readCatalog(await getBarman(), lastCatalog?.backups ?? []));
  const getCatalog = async () => lastCatalog ?? refreshCatalog();
  const wal = openWalAccess(openArchive(getBarman));
  const listChain = async ({ id }: Pick<Backup, 'id'>): Promise<Chain> => {
    const stored = (await getCatalog()).backups.find((one) => one.id === id);
    if (stored === undefined) throw new OperationalError(`Barman no longer lists the backup ${id}`);
    return [stored, ...(stored.basis === undefined ? [] : await listChain({ id: stored.basis }))];
  };
  return {
    ...wal,
    list: async () => (await refreshCatalog()).backups,
    take: async (order) => takeBackup(job, await getBarman(), order),
    planTake: async (order) => planBackup(await getBarman(), order),
    checkBackups: async (only) => checkStore(job, await getBarman(), { catalog: await getCatalog(), only }),
    checkWal: async (backup, lineage) =>
      checkToolWal(job, wal, { backup, lineage, backups: (await getCatalog()).backups }),
    listTablespaces: async (backup) => measureTablespaces(await getBarman(), await listChain(backup)),
    fetch: async (backup, directory, placeTablespace) =>
      restoreBackup(job, await getBarman(), { chain: await listChain(backup), directory, placeTablespace }),
  };
}
