// cfha backup check and cfha wal prune on the archive of the production database.
import { readdirSync, readFileSync, renameSync, utimesSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { asPostgres, flipByte } from '../../harness/backup/servers.ts';
import {
  archiveCommits,
  expectReadingJob,
  expectRestoredContent,
  takeBackup,
  workUntilPoint,
} from '../../harness/production/backups.ts';
import { addLateTablespace, runScript, startProduction, workOneRound } from '../../harness/production/database.ts';
import { expectOnlyChanges } from '../../harness/production/guard.ts';
import type { ProductionCase, Stage } from '../../harness/production/stage.ts';
import { startStandbyNode } from '../../harness/production/standby.ts';
import { expect } from '../../harness/waiting.ts';

const listArchive = ({ archive }: Stage): readonly string[] =>
  readdirSync(archive, { recursive: true, encoding: 'utf8' }).map((name) => join(archive, name));

const listWal = (stage: Stage): readonly string[] =>
  listArchive(stage).filter((path) => path.startsWith(`${stage.archive}/0`));

async function findDamagedTablespace(stage: Stage): Promise<void> {
  const primary = await startProduction(stage, { with: ['tablespaces'] });
  await takeBackup(stage, primary);
  const oid = await runScript(primary, "SELECT reltablespace FROM pg_class WHERE oid = 'sales.accounts'::regclass");
  const file = listArchive(stage).find((path) => basename(path).startsWith(`${oid}.tar.`));
  expect(file !== undefined, `the backup lacks the tablespace ${oid}`);
  const says = new RegExp(basename(file));
  const expectFinding = async (): Promise<void> => {
    await expectReadingJob(stage, primary, { run: 'backup check', code: 3, says });
    await expectReadingJob(stage, primary, {
      run: `backup restore --to latest --into ${stage.root}/new`,
      code: 1,
      says,
    });
  };
  flipByte(file, 8000);
  await expectFinding();
  flipByte(file, 8000);
  renameSync(file, join(stage.root, 'away'));
  await expectFinding();
  renameSync(join(stage.root, 'away'), file);
  await expectReadingJob(stage, primary, { run: 'backup check', says: /intact/ });
}

/** Makes the backups and the archived files older than the three days that the archive keeps. */
function passFourDays(stage: Stage): void {
  const fourDaysMs = 4 * 86_400_000;
  for (const file of listArchive(stage).filter((path) => path.endsWith('/backup.json')))
    writeFileSync(
      file,
      readFileSync(file, 'utf8').replace(/(?<="endedMs":)\d+/, (ms) => String(Number(ms) - fourDaysMs)),
    );
  const then = new Date(Date.now() - fourDaysMs);
  for (const file of listWal(stage)) utimesSync(file, then, then);
}

async function pruneAfterClone(stage: Stage): Promise<void> {
  const primary = await startProduction(stage);
  await workOneRound(primary);
  await archiveCommits(primary);
  await takeBackup(stage, primary);
  const baseTar = listArchive(stage).find((path) => basename(path).startsWith('base.tar.')) ?? '';
  const label = asPostgres('tar', '-xOf', baseTar, 'backup_label');
  const [, first = ''] = /^START WAL LOCATION: .*file (\w+)/.exec(label) ?? [];
  const unneeded = listWal(stage).filter((path) => basename(path) < first);
  expect(unneeded.length > 0, 'the archive has no WAL from before the backup');
  await addLateTablespace(primary);
  await workOneRound(primary);
  await startStandbyNode(stage, primary);
  await archiveCommits(primary);
  passFourDays(stage);
  const point = await workUntilPoint(primary);
  await expectOnlyChanges(stage, unneeded, () =>
    Promise.resolve(asPostgres(stage.cfha, 'wal', 'prune', '--directory', stage.archive, '--data', primary.data)),
  );
  expect(!listWal(stage).some((file) => unneeded.includes(file)), 'WAL from before the backup remains');
  await expectRestoredContent(stage, primary, { ...point, to: 'latest' });
}

export const archiveCases: readonly ProductionCase[] = [
  { name: 'check: a changed or missing file in a backup’s tablespace is named', play: findDamagedTablespace },
  { name: 'prune: only WAL from before the last backup goes, also after a later clone', play: pruneAfterClone },
];
