// What cfha backup promises with pgBackRest and with Barman alike.
import { execFileSync } from 'node:child_process';
import { existsSync, lstatSync, readFileSync, realpathSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { truncateSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { onReleases, type ToolName } from '../../../harness/backup/releases.ts';
import {
  addServer,
  archiveAll,
  asPostgres,
  expectJob,
  failOver,
  flipByte,
  makeFolder,
  startStandby,
  type World,
} from '../../../harness/backup/servers.ts';
import {
  configure,
  findFile,
  locateStore,
  startArchivingPrimary,
  uncompressed,
} from '../../../harness/backup/stores.ts';
import { sql, start, stop, type Instance } from '../../../harness/postgres/instance.ts';
import { expect } from '../../../harness/waiting.ts';
import { addRow, expectRestore } from '../../../harness/backup/points.ts';

/** The check and a restore to the end must both refuse the archive. */
async function expectRefusal(world: World, server: Instance, says: RegExp): Promise<void> {
  await expectJob(world, server, { run: 'backup check', code: 3, says });
  await expectJob(world, server, { run: `backup restore --to latest --into ${addServer(world).data}`, code: 1, says });
}

async function restoreAcrossFailover(world: World, tool: ToolName): Promise<void> {
  const [setup, store] = [{ tool, lines: uncompressed[tool] }, locateStore(world)];
  const primary = await startArchivingPrimary(world, setup);
  const standby = await startStandby(world, primary);
  await expectJob(world, primary, { run: 'backup take' });
  await sleep(1000); // pgBackRest records the end of a backup in seconds
  const before = await addRow(primary);
  await failOver(primary, standby);
  configure(world, standby, setup);
  const after = await addRow(standby);
  const last = await addRow(standby);
  for (const point of [before, after]) await expectRestore(world, standby, point);
  await stop(standby, 'fast');
  await expectRestore(world, standby, { ...last, to: 'latest' });
  await start(standby);
  const name = await archiveAll(standby);
  for (const command of ['take', 'prove', 'check', 'list'])
    await expectJob(world, standby, { run: `backup ${command}` });
  const segment = findFile(`${store}/**/${name}*`);
  renameSync(segment, join(world.root, 'away'));
  await expectJob(world, standby, { run: 'backup check', code: 3, says: new RegExp(`lacks ${name}`) });
  renameSync(join(world.root, 'away'), segment);
  flipByte(findFile(`${store}/**/2*[0-9F]/*/global/1262`), 8000);
  await expectJob(world, standby, { run: 'backup check', code: 3, says: /BACKUP_DAMAGED.*1262/ });
  await expectJob(world, standby, {
    run: `backup restore --to latest --into ${addServer(world).data}`,
    code: 1,
    says: /1262/,
  });
}

async function findDamagedWal(world: World, tool: ToolName): Promise<void> {
  const primary = await startArchivingPrimary(world, { tool, lines: uncompressed[tool] });
  await expectJob(world, primary, { run: 'backup take' });
  await addRow(primary);
  const name = await archiveAll(primary);
  const last = await addRow(primary);
  await archiveAll(primary);
  await stop(primary, 'fast');
  await expectJob(world, primary, { run: 'backup check', says: /have no damage/ });
  const segment = findFile(`${locateStore(world)}/**/${name}*`);
  const bytes = readFileSync(segment);
  flipByte(segment, 60);
  await expectRefusal(world, primary, new RegExp(`${name}.* damaged`));
  truncateSync(segment, 100);
  await expectRefusal(world, primary, new RegExp(name));
  writeFileSync(segment, bytes);
  execFileSync('chmod', ['000', segment]);
  await expectRefusal(world, primary, new RegExp(`${name}.* cannot be read.*[Pp]ermission denied`));
  execFileSync('chmod', ['640', segment]);
  await expectRestore(world, primary, { ...last, to: 'latest' });
}

async function findMissingEndOfBackup(world: World, tool: ToolName): Promise<void> {
  const primary = await startArchivingPrimary(world, { tool });
  await expectJob(world, primary, { run: 'backup take' });
  const kept = await archiveAll(primary);
  await expectJob(world, primary, { run: 'backup take' });
  await stop(primary, 'immediate');
  await expectJob(world, primary, { run: 'backup check', says: /have no damage/ });
  const findLast = () => findFile(`${locateStore(world)}/**/${kept.slice(0, 16)}/*`);
  while (!basename(findLast()).startsWith(kept)) rmSync(findLast());
  await expectRefusal(world, primary, /BACKUP_DAMAGED.*lacks/);
}

const hashFiles = (folders: readonly string[]): string =>
  execFileSync('find', [...folders, '-type', 'f', '-exec', 'sha256sum', '{}', '+'], { encoding: 'utf8' });

/**
 * The configuration names the live server's directories for a restore, as it does on a node where the tool restores in
 * place.
 */
export async function restoreLayout(world: World, tool: ToolName, lines: readonly string[]): Promise<void> {
  const [space = '', wal = '', spool = ''] = ['table space', 'wal', 'spool'].map((name) => join(world.root, name));
  const inPlace = [`spool-path=${spool}`, 'link-all=y', `link-map=pg_wal=${wal}`, `tablespace-map=fast=${space}`];
  const primary = await startArchivingPrimary(world, {
    tool,
    lines: [...lines, ...(tool === 'barman' ? [] : inPlace)],
  });
  await stop(primary, 'fast');
  renameSync(join(primary.data, 'pg_wal'), wal);
  symlinkSync(wal, join(primary.data, 'pg_wal'));
  await start(primary);
  makeFolder(space);
  asPostgres('install', '-D', '/dev/null', join(spool, 'archive/dc1/out/waiting.ok'));
  await sql(primary, `create tablespace fast location '${space}'`);
  await sql(primary, 'alter table rows set tablespace fast');
  await addRow(primary);
  await expectJob(world, primary, { run: 'backup take' });
  const last = await addRow(primary);
  await archiveAll(primary);
  await expectJob(world, primary, { run: 'backup check', says: /intact/ });
  await stop(primary, 'immediate');
  rmSync(primary.data, { recursive: true });
  const before = hashFiles([space, wal, spool]);
  await expectJob(world, primary, { run: 'backup list', says: /full/ });
  await expectRestore(world, primary, { ...last, to: 'latest' });
  expect(hashFiles([space, wal, spool]) === before, 'the restore has changed the tablespace, the WAL or the spool');
  expectSelfContained(world.servers.at(-1)?.data ?? '');
}

async function restoreLateTablespace(world: World, tool: ToolName): Promise<void> {
  const primary = await startArchivingPrimary(world, { tool, lines: compressed[tool], settings: 'autovacuum = off' });
  const space = join(world.root, 'late');
  await expectJob(world, primary, { run: 'backup take' });
  makeFolder(space);
  await sql(primary, `create tablespace "la:te" location '${space}'`);
  await sql(primary, 'alter table rows set tablespace "la:te"');
  await sleep(1000); // pgBackRest records the end of a backup in seconds
  const point = await addRow(primary);
  const last = { ...(await addRow(primary)), to: 'latest' };
  await sql(primary, 'checkpoint');
  const before = hashFiles([space]);
  await expectRestore(world, primary, point);
  await expectJob(world, primary, { run: 'backup prove', says: /all tables are readable/ });
  await expectJob(world, primary, { run: 'backup take' });
  // The second backup has the tablespace, whose name Barman cannot take in --tablespace.
  await (tool === 'barman' ? expectRefusal(world, primary, /colon/) : expectRestore(world, primary, last));
  expect(hashFiles([space]) === before, 'a restore has changed the live tablespace');
}

async function readLargestSegments(world: World, tool: ToolName): Promise<void> {
  const settings = 'min_wal_size = 2GB\nmax_wal_size = 4GB';
  const primary = await startArchivingPrimary(world, { tool, lines: compressed[tool], settings, segmentMb: 1024 });
  const limited = { ...world, cfha: join(world.root, 'cfha-in-1gb') };
  writeFileSync(limited.cfha, `#!/bin/sh\nexec prlimit --data=${1024 ** 3} ${world.cfha} "$@"\n`, { mode: 0o755 });
  await expectJob(limited, primary, { run: 'backup take' });
  await expectRestore(limited, primary, { ...(await addRow(primary)), to: 'latest' });
  await expectJob(limited, primary, { run: 'backup check', says: /intact/ });
}

function expectSelfContained(data: string): void {
  expect(lstatSync(join(data, 'pg_wal')).isDirectory(), 'the restored pg_wal is a link');
  expect(realpathSync(findFile(`${data}/pg_tblspc/*`)).startsWith(data), 'the restored tablespace is elsewhere');
  expect(!existsSync(join(data, 'tablespace_map')), 'the restored data have a tablespace_map');
  const settings = execFileSync('sh', ['-c', 'cat postgresql*.conf*'], { cwd: data, encoding: 'utf8' });
  expect(!/#BARMAN#|get-wal|archive-get/.test(settings), 'the restored settings have changes by the tool');
}

const encryption = ['repo1-cipher-type=aes-256-cbc', 'repo1-cipher-pass=secret'];
const compressed = { pgbackrest: ['compress-type=lz4', ...encryption], barman: ['compression = gzip'] };

export const commonCases = (['pgbackrest', 'barman'] as const).flatMap((tool) =>
  [
    {
      name: 'a restore before and after a failover has exactly the earlier rows, and damage is reported',
      play: (world: World) => restoreAcrossFailover(world, tool),
    },
    {
      name: 'a changed, cut or unreadable segment fails the check and the restore',
      play: (world: World) => findDamagedWal(world, tool),
    },
    {
      name: 'an archive that ends before the newest backup is not intact',
      play: (world: World) => findMissingEndOfBackup(world, tool),
    },
    {
      name: 'a tablespace that is created after the backup is restored, and the live one stays unchanged',
      play: (world: World) => restoreLateTablespace(world, tool),
    },
    {
      name: 'without the data directory, a tablespace and a linked pg_wal are restored, and their originals stay unchanged',
      play: (world: World) => restoreLayout(world, tool, compressed[tool]),
    },
    {
      name: 'segments of 1 GB are restored and checked in 1 GB of memory',
      play: (world: World) => readLargestSegments(world, tool),
    },
  ].flatMap((one) => onReleases({ tool, ...one })),
);
