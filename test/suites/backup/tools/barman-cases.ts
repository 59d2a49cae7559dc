// What only Barman has: failed backups in its list, its own checks, compressed and incremental backups.
import assert from 'node:assert/strict';
import { readdirSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { onReleases } from '../../../harness/backup/releases.ts';
import {
  addServer,
  archiveAll,
  asPostgres,
  expectJob,
  flipByte,
  makeFolder,
  readValue,
  type World,
} from '../../../harness/backup/servers.ts';
import { configure, findFile, locateStore, startArchivingPrimary } from '../../../harness/backup/stores.ts';
import { sql, start, stop } from '../../../harness/postgres/instance.ts';
import { addRow, expectRestore } from '../../../harness/backup/points.ts';
import { restoreLayout } from './common-cases.ts';

const tool = 'barman';

async function passFailedBackup(world: World): Promise<void> {
  const setup = { tool, lines: ['compression = bzip2'], settings: "timezone = 'Asia/Kolkata'" } as const;
  const primary = await startArchivingPrimary(world, setup);
  await expectJob(world, primary, { run: 'backup take' });
  const first = await addRow(primary);
  const file = join(primary.data, await readValue(primary, "pg_relation_filepath('rows')"));
  await stop(primary, 'fast');
  flipByte(file, 4000);
  await start(primary);
  await expectJob(world, primary, { run: 'backup take', code: 1, says: /checksum/ });
  flipByte(file, 4000);
  await addRow(primary);
  await expectRestore(world, primary, first);
  await expectJob(world, primary, { run: 'backup check', says: /FAILED[^]*intact/ });
  writeFileSync(join(locateStore(world), 'dc1/errors/000000010000000000000009.20260101T000000Z.duplicate'), '');
  await expectJob(world, primary, { run: 'backup check', code: 3, says: /BACKUP_DAMAGED.*archiver errors/ });
}

async function findCutFile(world: World): Promise<void> {
  const primary = await startArchivingPrimary(world, { tool, lines: ['compression = gzip'] });
  await expectJob(world, primary, { run: 'backup take' });
  const name = await archiveAll(primary);
  await archiveAll(primary);
  await stop(primary, 'fast');
  asPostgres('barman', '--quiet', 'archive-wal', 'dc1');
  await expectJob(world, primary, { run: 'backup check', says: /have no damage/ });
  truncateSync(findFile(`${locateStore(world)}/**/${name}`), 100);
  // Either cfha finds the segment damaged, or Barman itself fails to decompress it.
  const says = new RegExp(`${name}.* (damaged|cannot be read: .*unexpected end of file)`);
  await expectJob(world, primary, { run: 'backup check', code: 3, says });
  await expectJob(world, primary, { run: `backup restore --to latest --into ${addServer(world).data}`, code: 1, says });
}

async function restoreCompressedBackup(world: World): Promise<void> {
  await restoreLayout(world, tool, ['backup_compression = gzip']);
  truncateSync(findFile(`${locateStore(world)}/dc1/base/*/data/base.tar.gz`), 100_000);
  await expectJob(world, addServer(world), { run: 'backup check', code: 3, says: /the backup \w+ is damaged/ });
}

async function restoreIncrementalBackup(world: World): Promise<void> {
  const primary = await startArchivingPrimary(world, { tool, settings: 'summarize_wal = on' });
  makeFolder(join(world.root, 'space'));
  await sql(primary, `create tablespace fast location '${world.root}/space'`);
  await sql(primary, 'alter table rows set tablespace fast');
  await sql(primary, 'insert into rows select generate_series(1, 2000)');
  await sql(primary, 'vacuum (freeze) rows'); // so that only one page changes later
  await expectJob(world, primary, { run: 'backup take' });
  const last = await addRow(primary);
  asPostgres('barman', '--quiet', 'backup', '--incremental=latest', '--immediate-checkpoint', 'dc1');
  await archiveAll(primary);
  asPostgres('barman', '--quiet', 'archive-wal', 'dc1');
  asPostgres('barman', '--quiet', 'check-backup', 'dc1', 'latest');
  await expectJob(world, primary, { run: 'backup list', says: /incremental/ });
  await expectRestore(world, primary, { ...last, to: 'latest' });
  await expectJob(world, primary, { run: 'backup check', says: /intact/ });
  configure(world, primary, { tool, lines: ['minimum_redundancy = 3'] });
  await expectJob(world, primary, { run: 'backup check', code: 3, says: /minimum redundancy/ });
  flipByte(findFile(`${locateStore(world)}/dc1/base/*/[0-9]*/PG_*/*/INCREMENTAL.*[0-9]`), 12_000);
  const run = `backup restore --to latest --into ${addServer(world).data}`;
  await expectJob(world, primary, { run, code: 1, says: /checksum mismatch.*INCREMENTAL/ });
}

async function keepStandaloneBackup(world: World): Promise<void> {
  const primary = await startArchivingPrimary(world, { tool, lines: ['retention_policy = REDUNDANCY 1'] });
  await expectJob(world, primary, { run: 'backup take' });
  asPostgres('barman', '--quiet', 'keep', '--target=standalone', 'dc1', 'latest');
  for (let n = 0; n < 2; n += 1) await expectJob(world, primary, { run: 'backup take' });
  asPostgres('barman', '--quiet', 'cron');
  await expectJob(world, primary, { run: 'backup check', says: /without the WAL after it[^]*intact/ });
}

async function holdAgainstPolicy(world: World): Promise<void> {
  const primary = await startArchivingPrimary(world, { tool, lines: ['retention_policy = REDUNDANCY 2'] });
  const base = join(locateStore(world), 'dc1/base');
  const takeAndExpire = async (): Promise<readonly string[]> => {
    await expectJob(world, primary, { run: 'backup take', says: /barman_keep_days/ });
    asPostgres('barman', '--quiet', 'cron');
    return readdirSync(base).sort();
  };
  await takeAndExpire();
  const [intact, damaged = ''] = await takeAndExpire();
  flipByte(join(base, damaged, 'data/global/1262'), 8000);
  assert.deepEqual((await takeAndExpire()).slice(0, 2), [intact, damaged]);
  await takeAndExpire();
  assert.equal((await takeAndExpire()).length, 2);
}

export const barmanCases = [
  {
    name: 'under retention_policy, the backup before a damaged one stays until that one has expired',
    play: holdAgainstPolicy,
    releases: ['installed', 'trixie'] as const,
  },
  { name: 'a failed backup is passed over, and a refused WAL file is reported', play: passFailedBackup },
  { name: 'a compressed segment that is cut off fails the check and the restore', play: findCutFile },
  {
    name: 'a compressed backup is verified and restored',
    play: restoreCompressedBackup,
    releases: ['installed', 'trixie'] as const,
  },
  {
    name: 'an incremental backup is verified and restored',
    play: restoreIncrementalBackup,
    releases: ['trixie'] as const,
  },
  {
    name: 'a backup that is kept standalone needs only its own WAL',
    play: keepStandaloneBackup,
    releases: ['installed', 'trixie'] as const,
  },
].flatMap((one) => onReleases({ tool, ...one }));
