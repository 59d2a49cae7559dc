// Stores of pgBackRest and Barman as a production has them: long, large, read-only, or fed by a broken archive_command.
import { execFileSync } from 'node:child_process';
import { globSync } from 'node:fs';
import { basename, join } from 'node:path';
import { onReleases, type ToolName } from '../../../harness/backup/releases.ts';
import {
  archiveAll,
  asPostgres,
  expectJob,
  flipByte,
  take,
  untilTrue,
  type World,
} from '../../../harness/backup/servers.ts';
import { findFile, locateStore, startArchivingPrimary, uncompressed } from '../../../harness/backup/stores.ts';
import { sql, stop } from '../../../harness/postgres/instance.ts';
import { expect } from '../../../harness/waiting.ts';
import { addRow, expectRestore } from '../../../harness/backup/points.ts';

async function findDiscardedWal(world: World, tool: ToolName): Promise<void> {
  const primary = await startArchivingPrimary(world, { tool, lines: uncompressed[tool] });
  await take(world, primary);
  await sql(primary, "alter system set archive_command = '/bin/true'");
  await sql(primary, 'select pg_reload_conf()');
  await untilTrue(primary, "select current_setting('archive_command') = '/bin/true'");
  await archiveAll(primary);
  await archiveAll(primary);
  await expectJob(world, primary, { run: 'backup check', code: 3, says: /archive ends before/ });
  await expectJob(world, primary, { run: 'backup list', says: /No restore can reach the latest commits/ });
}

async function restoreFromReadOnlyStore(world: World, tool: ToolName): Promise<void> {
  const primary = await startArchivingPrimary(world, { tool, lines: uncompressed[tool] });
  const store = locateStore(world);
  await take(world, primary);
  const last = await addRow(primary);
  await archiveAll(primary);
  await stop(primary, 'immediate');
  // barman recover first moves the files that wait in incoming.
  if (tool === 'barman') asPostgres('barman', '--quiet', 'archive-wal', 'dc1');
  execFileSync('mount', ['--bind', '--read-only', store, store]);
  try {
    await expectJob(world, primary, { run: 'backup list', says: /can reach times/ });
    await expectRestore(world, primary, { ...last, to: 'latest' });
    await expectJob(world, primary, { run: 'backup check', says: /have no damage/ });
  } finally {
    execFileSync('umount', ['--lazy', store]);
  }
}

/** The check reads the WAL in windows of 128 segments, and a record of several segments crosses their border. */
async function readLongArchive(world: World, tool: ToolName): Promise<void> {
  const primary = await startArchivingPrimary(world, { tool, lines: uncompressed[tool] });
  await take(world, primary);
  await sql(
    primary,
    "select pg_logical_emit_message(true, 'test', repeat('x', size)) from unnest(array_fill(100000, '{1200}') || '{30000000, 100000}') size",
  );
  const last = await addRow(primary);
  await expectRestore(world, primary, { ...last, to: 'latest' });
  const segment = findFile(`${locateStore(world)}/**/000000010000000000000090*`);
  flipByte(segment, 500_000);
  await expectJob(world, primary, { run: 'backup check', code: 3, says: /00000001\w{16}.* damaged/ });
}

async function checkPart(world: World, tool: ToolName): Promise<void> {
  const lines = { pgbackrest: ['compress-type=none', 'expire-auto=n'], barman: [] };
  const primary = await startArchivingPrimary(world, { tool, lines: lines[tool] });
  for (let n = 0; n < 3; n += 1) await expectJob(world, primary, { run: 'backup take --full' });
  const folders = globSync(`${locateStore(world)}/{backup/dc1,dc1/base}/2*`).sort();
  const files = ['1260', '1261', '1262'];
  for (const [n, folder] of folders.entries()) flipByte(findFile(`${folder}/*/global/${files[n] ?? ''}`), 8000);
  const argv = [join(import.meta.dirname, 'check-part.ts'), `${primary.folder}.json`, basename(folders[1] ?? '')];
  const damage = execFileSync(process.execPath, argv, { encoding: 'utf8' });
  const found = files.filter((file) => damage.includes(`global/${file}`));
  expect(found.join() === '1261,1262', `the check has not read just the second and the newest backup: ${damage}`);
}

export const storeCases = (['pgbackrest', 'barman'] as const).flatMap((tool) =>
  [
    {
      name: 'WAL that archive_command has discarded is reported',
      play: findDiscardedWal,
      releases: ['installed'] as const,
    },
    { name: 'a read-only store is listed, restored and checked', play: restoreFromReadOnlyStore },
    { name: '150 segments are replayed and checked', play: readLongArchive, releases: ['installed'] as const },
    {
      name: 'the tool verifies only the backups that the daily check of a large store selects',
      play: checkPart,
      releases: ['trixie'] as const,
    },
  ].flatMap((one) => onReleases({ ...one, tool, play: (world) => one.play(world, tool) })),
);
