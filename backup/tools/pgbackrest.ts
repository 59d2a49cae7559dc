// Takes and restores backups with pgBackRest 2.33 or later. pgBackRest's own configuration sets the repositories and
// the retention.
// https://pgbackrest.org/command.html
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Job } from '../../lib/jobs/job.ts';
import { runCheckpoint } from '../../lib/jobs/server.ts';
import type { Backup } from '../../wal/archive-contents/backups.ts';
import { openWalAccess } from './external/archive.ts';
import { openArchive } from './pgbackrest/archive.ts';
import {
  openPgbackrestProgram,
  readCatalog,
  readManifest,
  type Catalog,
  type Pgbackrest,
} from './pgbackrest/catalog.ts';
import { checkCatalog, findSourceDamage, verifyBackups } from './pgbackrest/check.ts';
import { knowsOtherHosts } from './pgbackrest/hosts.ts';
import { formatLossOption } from './pgbackrest/manifest.ts';
import { restoreBackup } from './pgbackrest/restore.ts';
import { listOutlivingWal, proposeExpiry } from './pgbackrest/retention.ts';
import { dataFolders } from './skipped-links.ts';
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
  const getWrittenRepository = async () => (await getCatalog()).repositories[0]?.key ?? 1;
  return {
    ...wal,
    label: 'the archive',
    // A repository that is a copy of another has the same backups.
    list: async () =>
      (await refreshCatalog()).backups.filter(({ id }, n, all) => all.findIndex((one) => one.id === id) === n),
    worksOnStandby: () => Promise.resolve(knowsOtherHosts(job)),
    canBuildOn: async ({ id }) => {
      const [{ backups }, key] = [await getCatalog(), await getWrittenRepository()];
      // pgBackRest bases a differential backup on the last full backup of the same repository.
      return backups.findLast((one) => one.repository === key && one.parent === undefined)?.id === id;
    },
    take: async (order) => {
      const key = await getWrittenRepository();
      // After a promotion, pg_control has the former timeline until a slow checkpoint ends. pgBackRest refuses such a
      // server (error 058).
      await runCheckpoint(job.settings.data, job.signal);
      const note = order.loss !== undefined && (await program.isVersionFrom(41)) ? [formatLossOption(order.loss)] : [];
      await program.run(
        'backup',
        `--repo=${key}`,
        '--start-fast',
        `--type=${chooseType(order)}`,
        '--no-expire-auto',
        ...note,
      );
      if (order.loss === undefined) await expectIntactPages(program, key);
    },
    findOmission: () => findExcludedData(program),
    verifiesNewBackup: false,
    planTake: async (order) => [
      `take a ${chooseType(order)} backup of the stanza ${stanza} into repo${await getWrittenRepository()} of pgBackRest`,
    ],
    retention: {
      applies: 'after backup',
      propose: async () => proposeExpiry(job, program, await getWrittenRepository()),
    },
    checkCatalog: async () => checkCatalog(job, program, await getCatalog()),
    verify: async (wanted) => verifyBackups(job, program, { catalog: await getCatalog(), wanted }),
    // Before version 2.55, `verify` accepts --set, but reads the whole repository.
    verifiesOnlyAll: async () => !(await program.isVersionFrom(55)),
    listOutlivingWal: async () => {
      const labels: string[] = [];
      for (const repository of (await getCatalog()).repositories)
        labels.push(...(await listOutlivingWal(program, repository)));
      return labels;
    },
    // pgBackRest replaces a history file, but no segment. With a limit for its queue, it may drop a file and still
    // succeed.
    storeWal: async ({ path }) => {
      await program.run('archive-push', '--no-archive-async', '--reset-archive-push-queue-max', path);
    },
    listTablespaces: async (backup) => (await readManifest(program, await locate(backup))).tablespaces,
    fetch: async (backup, directory, placeTablespace) =>
      restoreBackup(program, await locate(backup), { directory, placeTablespace }),
  };
}

const chooseType = ({ parent }: BackupOrder): string => (parent === undefined ? 'full' : 'diff');

async function findExcludedData(program: Pgbackrest): Promise<string | undefined> {
  const [, list = ''] = /^current: (.*)$/m.exec(await program.run('help', 'backup', 'exclude')) ?? [];
  const isOfData = (path: string): boolean =>
    [...dataFolders, 'pg_tblspc'].some((folder) => `${path}/`.startsWith(`${folder}/`)) &&
    !/pgsql_tmp|lost\+found/.test(path);
  const path = list.split(', ').find(isOfData);
  return path && `pgBackRest is configured with exclude=${path}. Remove that line`;
}

/** Older backups may have the last good copy of a damaged page, so such a backup counts as failed. */
async function expectIntactPages(program: Pgbackrest, key: number): Promise<void> {
  const taken = (await readCatalog(program)).backups.findLast(({ repository }) => repository === key);
  const [problem] = taken === undefined ? ['pgBackRest lists no new backup'] : await findSourceDamage(program, taken);
  if (problem !== undefined) throw new OperationalError(`${problem}. No older backup has been removed`);
}
