// Takes and restores backups with pgBackRest 2.33 or later. pgBackRest's own configuration sets the repositories and the retention.
// https://pgbackrest.org/command.html
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Job } from '../../lib/jobs/job.ts';
import { runCheckpoint } from '../../lib/jobs/server.ts';
import type { Backup } from '../../wal/archive-contents/backups.ts';
import { openWalAccess } from './external/archive.ts';
import { checkToolWal, type ToolBackup } from './external/wal-check.ts';
import { openArchive } from './pgbackrest/archive.ts';
import {
  openPgbackrestProgram,
  readCatalog,
  readManifest,
  type Catalog,
  type Pgbackrest,
} from './pgbackrest/catalog.ts';
import { checkRepositories, findPageErrors } from './pgbackrest/check.ts';
import { restoreBackup } from './pgbackrest/restore.ts';
import { listOutlivingWal } from './pgbackrest/retention.ts';
import type { BackupOrder, BackupTool } from './tool.ts';

export function openPgbackrest(job: Job, stanza: string): BackupTool {
  const program = openPgbackrestProgram(job, stanza);
  let lastCatalog: Catalog | undefined;
  const refreshCatalog = async () => (lastCatalog = await readCatalog(program));
  const getCatalog = async () => lastCatalog ?? refreshCatalog();
  const wal = openWalAccess(openArchive(job, program, async () => (await getCatalog()).repositories));
  const locate = async ({ id }: Backup) => {
    const stored = (await getCatalog()).backups.find((one) => one.id === id);
    if (stored === undefined) throw new OperationalError(`pgBackRest no longer lists the backup ${id}`);
    return stored;
  };
  return {
    ...wal,
    // A repository that is a copy of another has the same backups.
    list: async () =>
      (await refreshCatalog()).backups.filter(({ id }, n, all) => all.findIndex((one) => one.id === id) === n),
    take: async (order) => {
      // After a promotion, pg_control has the former timeline until a slow checkpoint ends. pgBackRest refuses such a server (error 058).
      await runCheckpoint(job.settings.data, job.signal);
      await takeBackup(program, await getCatalog(), order);
    },
    planTake: async (order) => {
      const { key, type } = chooseBackupKind(await getCatalog(), order);
      const expiry = order.doubt === undefined ? [`let pgBackRest apply its retention to repo${key}`] : [];
      return [`take a ${type} backup of the stanza ${stanza} into repo${key} of pgBackRest`, ...expiry];
    },
    checkBackups: async (only) => checkRepositories(job, program, { catalog: await getCatalog(), only }),
    checkWal: async (backup, lineage) =>
      checkToolWal(job, wal, { backup, lineage, backups: await markOutlivingWal(program, await getCatalog()) }),
    listTablespaces: async (backup) => (await readManifest(program, await locate(backup))).tablespaces,
    fetch: async (backup, directory, placeTablespace) =>
      restoreBackup(program, await locate(backup), { directory, placeTablespace }),
  };
}

async function markOutlivingWal(program: Pgbackrest, catalog: Catalog): Promise<readonly ToolBackup[]> {
  const labels: string[] = [];
  for (const repository of catalog.repositories) labels.push(...(await listOutlivingWal(program, repository)));
  return catalog.backups.map((backup) => ({ ...backup, outlivesWal: labels.includes(backup.id) }));
}

/**
 * Takes a backup into the first repository that can be used. Older backups expire only if the new one has no damaged page, because they may
 * have the last good copy of that page.
 */
async function takeBackup(program: Pgbackrest, before: Catalog, order: BackupOrder): Promise<void> {
  const { key, type } = chooseBackupKind(before, order);
  await program.run('backup', `--repo=${key}`, '--start-fast', `--type=${type}`, '--no-expire-auto');
  await expectIntactPages(program, key);
  if (order.doubt === undefined) await expireBackups(program, key);
}

function chooseBackupKind(before: Catalog, { parent }: BackupOrder): { key: number; type: 'diff' | 'full' } {
  const key = before.repositories[0]?.key ?? 1;
  const stored = before.backups.filter(({ repository }) => repository === key);
  // pgBackRest bases a differential backup on the last full backup of the same repository, whichever `parent` is.
  const isDifferential = parent !== undefined && stored.findLast((one) => one.parent === undefined)?.id === parent.id;
  return { key, type: isDifferential ? 'diff' : 'full' };
}

async function expectIntactPages(program: Pgbackrest, key: number): Promise<void> {
  const taken = (await readCatalog(program)).backups.findLast(({ repository }) => repository === key);
  const [problem] = taken === undefined ? ['pgBackRest lists no new backup'] : await findPageErrors(program, taken);
  if (problem !== undefined) throw new OperationalError(`${problem}. No older backup has been removed`);
}

async function expireBackups(program: Pgbackrest, key: number): Promise<void> {
  const isExpiryOff = /^current: (n|false)$/m.test(await program.run('help', 'backup', 'expire-auto'));
  if (!isExpiryOff) await program.run('expire', `--repo=${key}`);
}
