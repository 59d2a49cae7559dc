// Takes and restores backups with Barman 2.12 or later, which runs on the nodes. Barman's own configuration sets the
// directory.
// https://docs.pgbarman.org/
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Job } from '../../lib/jobs/job.ts';
import type { Backup } from '../../wal/archive-contents/backups.ts';
import { openArchive, storeWalFile } from './barman/archive.ts';
import { measureTablespaces, query, readCatalog, type Barman, type Catalog, type Chain } from './barman/catalog.ts';
import { checkCatalog, verifyBackups } from './barman/check.ts';
import { settingsSchema } from './barman/formats.ts';
import { restoreBackup } from './barman/restore.ts';
import { openRetention, selectByKeep } from './barman/retention.ts';
import { planBackup, takeBackup } from './barman/take.ts';
import { openWalAccess } from './external/archive.ts';
import { openToolProgram } from './external/program.ts';
import { findSkippedLink } from './skipped-links.ts';
import type { BackupTool } from './tool.ts';

export function openBarman(job: Job, server: string): BackupTool {
  const program = { ...openToolProgram(job, ['barman'], /classified as WAITING_FOR_WALS/), server };
  let opened: Barman | undefined;
  let lastCatalog: Catalog | undefined;
  const getBarman = async () =>
    (opened ??= { ...program, settings: await query(program, settingsSchema, ['show-server']) });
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
    label: 'the archive',
    list: async () => (await refreshCatalog()).backups,
    // The backup of a standby is complete only when the primary has switched to a new segment.
    worksOnStandby: async () => {
      const { settings } = await getBarman();
      return settings.is_in_recovery === false || Boolean(settings.primary_conninfo);
    },
    canBuildOn: () => Promise.resolve(false),
    findOmission: () => Promise.resolve(findSkippedLink(job.settings.data)),
    verifiesNewBackup: false,
    take: async (order) => takeBackup(job, await getBarman(), order),
    planTake: async (order) => planBackup(await getBarman(), order),
    retention: openRetention(job, getBarman, getCatalog),
    checkCatalog: async () => checkCatalog(await getBarman(), await getCatalog()),
    verify: async (wanted) => {
      const stored = (await getCatalog()).backups.filter(({ id }) => wanted.some((one) => one.id === id));
      return verifyBackups(job, await getBarman(), stored);
    },
    listOutlivingWal: async () =>
      selectByKeep(
        await getBarman(),
        (await getCatalog()).backups.map(({ id }) => id),
        'standalone',
      ),
    storeWal: async (file) => storeWalFile(await getBarman(), file),
    listTablespaces: async (backup) => measureTablespaces(await getBarman(), await listChain(backup)),
    fetch: async (backup, directory, placeTablespace) =>
      restoreBackup(job, await getBarman(), { chain: await listChain(backup), directory, placeTablespace }),
  };
}
