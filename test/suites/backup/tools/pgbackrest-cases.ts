// What only pgBackRest has: several repositories, page checksums, compression formats, and a stanza that outlives a
// database cluster.
import { chmodSync, globSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { onReleases } from '../../../harness/backup/releases.ts';
import {
  archiveAll,
  expectJob,
  flipByte,
  makeFolder,
  readValue,
  startPrimary,
  type World,
} from '../../../harness/backup/servers.ts';
import { configure, findFile, locateStore, pgbackrest, startArchivingPrimary } from '../../../harness/backup/stores.ts';
import { sql, start, stop } from '../../../harness/postgres/instance.ts';
import { expect } from '../../../harness/waiting.ts';
import { addRow, expectRestore } from '../../../harness/backup/points.ts';

const tool = 'pgbackrest';

function expectFullBackups(world: World, count: number): void {
  const found = globSync(`${locateStore(world)}/backup/dc1/2*F`).length;
  expect(found === count, `repo1 has ${found} full backups, not ${count}`);
}

async function useTwoRepositories(world: World): Promise<void> {
  const [first, second] = [locateStore(world), join(world.root, 'second')];
  makeFolder(second);
  const lines = [`repo2-path=${second}`, 'repo2-retention-full=4', 'compress-type=zst'];
  const primary = await startArchivingPrimary(world, { tool, lines });
  const expectCheck = (code: number, says: RegExp) => expectJob(world, primary, { run: 'backup check', code, says });
  pgbackrest('--repo=2', '--start-fast', '--type=full', 'backup');
  for (const run of ['backup take', 'backup take --full', 'backup take --full'])
    await expectJob(world, primary, { run, says: /F {2}full/ });
  expectFullBackups(world, 2);
  await expectCheck(0, /intact/);
  pgbackrest('--repo=2', '--start-fast', '--type=full', 'backup');
  const last = { ...(await addRow(primary)), to: 'latest' };
  const name = await archiveAll(primary);
  await archiveAll(primary);
  await stop(primary, 'immediate');

  const file = findFile(`${second}/backup/dc1/2*F/pg_data/global/1262.zst`);
  const bytes = readFileSync(file);
  truncateSync(file, 20);
  await expectCheck(3, /verify of repo2/);
  writeFileSync(file, bytes);

  const segment = findFile(`${first}/archive/**/${name}*`);
  truncateSync(segment, 20);
  await expectCheck(3, /verify of repo1/);
  await expectRestore(world, primary, last);
  rmSync(segment);
  await expectCheck(3, new RegExp(`repo1 lacks ${name}`));

  chmodSync(first, 0);
  await expectCheck(3, /cannot read repo1.*Permission denied/);
  await expectRestore(world, primary, last);
  chmodSync(second, 0);
  await expectJob(world, primary, { run: 'backup list', code: 1, says: /cannot read repo1.*cannot read repo2/ });
}

async function keepCleanBackups(world: World): Promise<void> {
  const primary = await startArchivingPrimary(world, { tool, lines: ['compress-type=lz4'] });
  await addRow(primary);
  for (let n = 0; n < 2; n += 1) await expectJob(world, primary, { run: 'backup take --full' });
  const file = await readValue(primary, "pg_relation_filepath('rows')");
  await stop(primary, 'fast');
  flipByte(join(primary.data, file), 4000);
  await start(primary);
  const says = new RegExp(`wrong checksum in ${file}`);
  await expectJob(world, primary, { run: 'backup take --full', code: 1, says });
  expectFullBackups(world, 3);
  await expectJob(world, primary, { run: 'backup check', code: 3, says });
  await sql(primary, 'drop table rows; create table rows (n int)');
  await expectRestore(world, primary, { ...(await addRow(primary)), to: 'latest' });
  await expectJob(world, primary, { run: 'backup take', says: /F {2}full[^]*no backup expires/ });
  await expectJob(world, primary, { run: 'backup take --full' });
  expectFullBackups(world, 2);
}

async function readEachFormat(world: World): Promise<void> {
  const primary = await startArchivingPrimary(world, { tool, lines: ['expire-auto=n', 'compress-type=lz4'] });
  for (let n = 0; n < 3; n += 1) await expectJob(world, primary, { run: 'backup take --full' });
  expectFullBackups(world, 3);
  for (const format of ['none', 'gz', 'bz2', 'lz4', 'zst']) {
    configure(world, primary, { tool, lines: [`compress-type=${format}`, 'log-level-console=detail'] });
    await sql(primary, `create table ${format}_rows as select md5(n::text) from generate_series(1, 20000) n`);
    await archiveAll(primary);
  }
  const last = await addRow(primary);
  await expectRestore(world, primary, { ...last, to: 'latest' });
  await expectJob(world, primary, { run: 'backup check', says: /intact/ });
}

async function replaceCluster(world: World): Promise<void> {
  const former = await startArchivingPrimary(world, { tool, lines: ['compress-type=lz4'] });
  await expectJob(world, former, { run: 'backup take' });
  await stop(former, 'fast');
  const primary = await startPrimary(
    { ...world, archive: join(world.root, 'unused') },
    "archive_command = 'pgbackrest --stanza=dc1 archive-push %p'",
  );
  configure(world, primary, { tool, lines: ['compress-type=lz4'] });
  await expectJob(world, primary, { run: 'backup check', code: 3, says: /another database cluster.*stanza-upgrade/ });
  pgbackrest('stanza-upgrade');
  await expectJob(world, primary, { run: 'backup list', says: /^No backup/ });
  await expectJob(world, primary, { run: 'backup take', says: /F {2}full/ });
  await expectRestore(world, primary, { ...(await addRow(primary)), to: 'latest' });
  await expectJob(world, primary, { run: 'backup check', says: /intact/ });
}

async function passOddBackups(world: World): Promise<void> {
  const primary = await startArchivingPrimary(world, { tool, lines: ['compress-type=lz4'] });
  await stop(primary, 'fast');
  pgbackrest('--no-online', '--type=full', 'backup');
  await start(primary);
  await expectJob(world, primary, { run: 'backup take', says: /stopped server[^]*F {2}full/ });
  await expectJob(world, primary, { run: 'backup take', says: /D {2}incremental/ });
  await expectRestore(world, primary, { ...(await addRow(primary)), to: 'latest' });
  for (const file of globSync(`${locateStore(world)}/backup/dc1/2*D/backup.manifest*`)) rmSync(file);
  await expectJob(world, primary, { run: 'backup check', code: 3, says: /backup \S+D .*is damaged.*manifest/ });
}

async function expireWalEarly(world: World): Promise<void> {
  const primary = await startArchivingPrimary(world, {
    tool,
    lines: ['compress-type=lz4', 'repo1-retention-archive=1'],
  });
  await expectJob(world, primary, { run: 'backup take' });
  await archiveAll(primary);
  await expectJob(world, primary, { run: 'backup take --full' });
  await expectJob(world, primary, { run: 'backup list', says: /only up to the missing/ });
  await expectJob(world, primary, { run: 'backup check', says: /without the WAL after it[^]*intact/ });
  const [oldest = ''] = globSync(`${locateStore(world)}/archive/**/*-*.lz4`).sort();
  rmSync(oldest);
  await expectJob(world, primary, { run: 'backup check', code: 3, says: /archive lacks/ });
}

export const pgbackrestCases = Object.entries({
  'each of two repositories is checked, and a restore uses whichever has a good file': useTwoRepositories,
  'a backup with a damaged page fails, is reported, restores, and lets no clean backup expire': keepCleanBackups,
  'WAL of each compression format is read, and expire-auto=n keeps all backups': readEachFormat,
  'the backups of a former database cluster are not taken for those of the present one': replaceCluster,
  'with repo-retention-archive, an old backup needs only its own WAL': expireWalEarly,
  'a backup of a stopped server is passed over, and one without a manifest is reported': passOddBackups,
}).flatMap(([name, play]) => onReleases({ tool, name, play }));
