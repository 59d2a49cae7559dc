// `check` and `list` promise only what a restore can reach.
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readBackupCatalog } from '../../../backup/wal/archive-contents/backups.ts';
import {
  addServer,
  archiveAll,
  expectJob,
  failOver,
  readValue,
  startPrimary,
  startServer,
  startStandby,
  untilTrue,
  take,
  type World,
} from '../../harness/backup/servers.ts';
import { must, sql, stop, type Instance } from '../../harness/postgres/instance.ts';
import type { Case } from '../../harness/suite/case.ts';
import { expect } from '../../harness/waiting.ts';
import { addRow, expectRestore } from '../../harness/backup/points.ts';

async function discardWal(primary: Instance): Promise<void> {
  await sql(primary, "alter system set archive_command = '/bin/true'");
  await sql(primary, 'select pg_reload_conf()');
  await untilTrue(primary, "select current_setting('archive_command') = '/bin/true'");
}

async function findDiscardedWal(world: World): Promise<void> {
  const primary = await startPrimary(world);
  await archiveAll(primary);
  await discardWal(primary);
  await take(world, primary);
  await expectJob(world, primary, {
    run: 'backup check',
    code: 3,
    says: /archive ends before \w{24}, but needs the test row/,
  });
  await expectJob(world, primary, { run: 'backup list', says: /No restore can reach the latest commits/ });
  await stop(primary, 'immediate');
  await expectJob(world, primary, { run: 'backup check', code: 3, says: /needs the end of the backup/ });
}

async function findLaterDiscardedWal(world: World): Promise<void> {
  const primary = await startPrimary(world);
  await take(world, primary);
  await expectJob(world, primary, { run: 'backup check' });
  await discardWal(primary);
  await archiveAll(primary);
  await expectJob(world, primary, {
    run: 'backup check',
    code: 3,
    says: /which archive_command has reported as stored/,
  });
}

async function listGap(world: World): Promise<void> {
  const primary = await startPrimary(world);
  await take(world, primary);
  await addRow(primary);
  const name = await readValue(primary, 'pg_walfile_name(pg_current_wal_lsn())');
  const [, ended = ''] = /ended (\S+ \S+)\+/.exec(await take(world, primary)) ?? [];
  rmSync(join(world.archive, name));
  const says = new RegExp(`only up to the missing ${name}\\)\n.*\n.* can reach times from ${ended}`);
  await expectJob(world, primary, { run: 'backup list', says });
}

async function ignoreForeignMarkers(world: World): Promise<void> {
  const primary = await startPrimary(world);
  await take(world, primary);
  await sql(
    primary,
    "insert into cfha_jobs.markers values ('old', now() - interval '1 day', '100/0'), ('1:new', now(), '100/0')",
  );
  await expectJob(world, primary, { run: 'backup check' });
  await expectJob(world, primary, { run: 'backup prove' });
  await discardWal(primary);
  const run = `backup restore --to latest --into ${world.root}/new`;
  await expectJob(world, primary, { run, code: 1, says: /lack the test row/ });
}

async function surviveBackupFromFuture(world: World): Promise<void> {
  const primary = await startPrimary(world);
  const folder = join(world.archive, 'backups');
  const setAge = (id: string, days: number): void => {
    const file = join(folder, id, 'backup.json');
    writeFileSync(
      file,
      readFileSync(file, 'utf8').replace(/(?<="endedMs":)\d+/, String(Date.now() - days * 86_400_000)),
    );
  };
  for (let n = 0; n < 2; n++) await take(world, primary);
  const [ahead = '', right = ''] = readBackupCatalog(world.archive).backups.map(({ id }) => id);
  setAge(ahead, -365);
  renameSync(join(folder, ahead), join(folder, '29990101T000000Z'));
  setAge(right, 4);
  await expectJob(world, primary, { run: 'backup check', code: 3, says: /BACKUP_OLD/ });
  await expectJob(world, primary, {
    run: 'backup restore --to latest --plan',
    says: new RegExp(`the backup ${right}`),
  });
  await expectJob(world, primary, { run: 'backup take', says: /removing the expired backup 2999/ });
  await expectRestore(world, primary, await addRow(primary));
  expect(readBackupCatalog(world.archive).backups.length === 2, 'the backup before the period was removed');
}

async function checkWithoutServer(world: World): Promise<void> {
  const primary = await startPrimary(world);
  await take(world, primary);
  await expectJob(world, primary, { run: 'backup check --json', says: /"end_checked": ?true/ });
  await stop(primary, 'fast');
  const says = /Whether the archive has the latest commits is unknown/;
  await expectJob(world, primary, { run: 'backup check', says });
  await expectJob(world, primary, { run: 'backup check --json', says: /"end_checked": ?false/ });
  writeFileSync(join(primary.data, 'pg_hba.conf'), 'local all all reject\n');
  await startServer(primary);
  await expectJob(world, primary, { run: 'backup check', code: 1, says: /commits is unknown.*pg_hba.conf rejects/ });
}

/** PostgreSQL names the abandoned timeline as the parent, so the LSNs in the new history file descend. */
async function followManualRecovery(world: World): Promise<void> {
  const primary = await startPrimary(world);
  const standby = await startStandby(world, primary);
  const recovered = addServer(world);
  await must(world.rig, ['pg_basebackup', '-N', '-cfast', '-h', primary.folder, '-D', recovered.data]);
  await sql(primary, "select pg_create_restore_point('early')");
  await archiveAll(primary);
  await addRow(primary);
  await failOver(primary, standby);
  await archiveAll(standby);
  await stop(standby, 'fast');
  writeFileSync(join(recovered.data, 'recovery.signal'), '');
  const restore = `restore_command = '${world.cfha} wal restore %f %p --directory ${world.archive}'`;
  await startServer(recovered, `${restore}\nrecovery_target_name = early\nrecovery_target_action = promote`);
  await untilTrue(recovered, 'select not pg_is_in_recovery()');
  await take(world, recovered);
  await sql(recovered, 'insert into rows values (7)');
  await expectJob(world, recovered, { run: 'backup check' });
  await expectJob(world, recovered, { run: 'backup prove' });
  // `expectRestore` would refuse the history that the copy inherits.
  const copy = addServer(world);
  await expectJob(world, recovered, { run: `backup restore --to latest --into ${copy.data}` });
  await startServer(copy);
  const rows = await must(world.rig, ['psql', '-XAt', '-h', copy.folder, '-p5439', '-c', 'table rows']);
  expect(rows === '7\n', `the restore has the rows ${rows}, not just 7`);
}

export const reachCases: readonly Case<World>[] = [
  {
    level: 'full',
    name: 'a check that cannot ask the server does not vouch for the archive’s end',
    play: checkWithoutServer,
  },
  { level: 'full', name: 'backups work after a manual recovery to before a failover', play: followManualRecovery },
  { level: 'full', name: 'a backup without any later WAL is not called intact', play: findDiscardedWal },
  {
    level: 'full',
    name: 'a segment that archive_command has discarded after the last marker is reported',
    play: findLaterDiscardedWal,
  },
  { level: 'full', name: 'the list promises no time before a gap', play: listGap },
  { level: 'full', name: 'the markers of another database cluster are ignored', play: ignoreForeignMarkers },
  {
    level: 'full',
    name: 'a backup with a time in the future hides nothing, and expires',
    play: surviveBackupFromFuture,
  },
];
