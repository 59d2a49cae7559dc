// The archives of a pair of sites, on two servers without a gate. A mirror is a read-only mount of a folder that rsync
// fills on demand.
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { buildRestoreCommand } from '../../../sites/commands/standby-files.ts';
import { stateFolder } from '../../../sites/paths.ts';
import { markFileName } from '../../../backup/wal/archive-contents/mark.ts';
import {
  addServer,
  expectJob,
  makeFolder,
  readValue,
  startServer,
  untilReplayed,
  untilTrue,
  type World,
} from '../../harness/backup/servers.ts';
import { follow, must, promote, sql, stop, type Instance, rewind } from '../../harness/postgres/instance.ts';
import { say, type Case } from '../../harness/suite/case.ts';
import { expect } from '../../harness/waiting.ts';
import { addRow, expectRestore, type Point } from '../../harness/backup/points.ts';

type Site = Instance & { readonly archive: { write: string; read: string; days: number }; readonly config: string };

/** Writes a global.yaml in which this host is the given site. */
function addSite(world: World, name: 'first' | 'second', shared: string | undefined): Site {
  const server = addServer(world);
  const archive = {
    write: shared ?? join(server.folder, 'archive'),
    read: shared ?? join(server.folder, 'mirror'),
    days: 7,
  };
  const config = join(server.folder, 'global.yaml');
  const entry = (site: string, n: number) => ({
    host: site === name ? hostname().toLowerCase() : 'other',
    address: `198.51.100.${n}`,
  });
  const file = {
    first: entry('first', 1),
    second: entry('second', 2),
    archive,
    database: { name: 'postgres', user: 'postgres', passfile: '/nowhere' },
    postgres: { programs: world.rig.programs, data: server.data, service: 'none' },
  };
  writeFileSync(config, stringify(file));
  return { ...server, archive, config };
}

const formatCommands = ({ cfha }: World, site: Site): string => `
archive_command = '${cfha} sites archive-wal %p %f --config ${site.config}'
restore_command = '${buildRestoreCommand(site, cfha) ?? ''}'`;

/**
 * Starts both sites. The second site has no directory for its archive yet, unless `shared` names one directory for both
 * sites.
 */
async function startPair(world: World, settings: string, shared?: string): Promise<readonly [Site, Site]> {
  for (const folder of [stateFolder, '/var/log']) {
    mkdirSync(folder, { recursive: true });
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'mode=755', 'pair', folder]);
  }
  const [first, second] = [addSite(world, 'first', shared), addSite(world, 'second', shared)];
  makeFolder(first.archive.write);
  await must(world.rig, ['initdb', '-kN', '--no-locale', '-EUTF8', '--wal-segsize=1', first.data]);
  const common = `listen_addresses = ''\nfsync = off\nshared_buffers = 32MB\nmin_wal_size = 2MB\nwal_retrieve_retry_interval = 1s`;
  await startServer(first, `${common}\n${settings}${formatCommands(world, first)}`);
  await sql(first, 'create table rows (n int)');
  await must(world.rig, ['pg_basebackup', '-N', '-cfast', '-h', first.folder, '-D', second.data]);
  await startFollowing(world, second, first);
  return [first, second];
}

async function startFollowing(world: World, standby: Site, primary: Site): Promise<void> {
  follow(standby, primary);
  await untilReplayed(primary, await startServer(standby, formatCommands(world, standby)));
}

/** Brings the mirror at `to` up to date. The first call mounts it. */
function updateMirror(from: Site, { archive: { read } }: Site): void {
  execFileSync('rsync', ['-a', '--delete', `${from.archive.write}/`, `${read}.volume/`]);
  if (existsSync(read)) return;
  mkdirSync(read);
  execFileSync('mount', ['--bind', '-o', 'ro', `${read}.volume`, read]);
}

async function archiveSegment(primary: Site): Promise<Point> {
  const point = await addRow(primary);
  await sql(primary, 'select pg_switch_wal()');
  await untilArchived(primary);
  return point;
}

const untilArchived = (site: Site) =>
  untilTrue(site, "select count(*) = 0 from pg_ls_archive_statusdir() where name ~ 'ready'");
const readLog = ({ folder }: Site): string => readFileSync(join(folder, 'log'), 'utf8');

/** Makes the following `cfha backup` commands act as on this site. */
function actAs(world: World, { archive: { write, read } }: Site): World {
  return { ...world, settings: { archive: { directory: write, mirror: read, keepDays: 7 } } };
}

function expectCommand(
  { cfha }: World,
  { config }: Site,
  { run, code = 0, says }: { run: string; code?: number; says: RegExp },
): void {
  const { status, stdout, stderr } = spawnSync(cfha, ['sites', run, '--config', config], {
    encoding: 'utf8',
    timeout: 120_000,
  });
  expect(
    status === code && says.test(stdout + stderr),
    `cfha sites ${run}: exit code ${String(status)}\n${stdout}${stderr}`,
  );
  say((stdout + stderr).trimEnd());
}

async function catchUpFromMirror(world: World): Promise<void> {
  const [first, second] = await startPair(world, 'archive_mode = on\nwal_keep_size = 0');
  await stop(second, 'fast');
  await archiveSegment(first);
  await archiveSegment(first);
  await sql(first, 'checkpoint');
  await startServer(second);
  await untilTrue(second, `pg_read_file('${second.folder}/log') ~ 'has already been removed'`);
  expectCommand(world, second, { run: 'archive', code: 3, says: /mount or create[^]*mount the mirror/ });
  updateMirror(first, second);
  await untilReplayed(first, second);
  expect(readLog(second).includes('restored log file'), 'the standby has not read the mirror');
  expect((await readValue(second, 'select count(*) from rows')) === '2', 'the standby lacks rows');
}

async function promoteWithoutArchive(world: World): Promise<void> {
  const [first, second] = await startPair(world, 'archive_mode = on');
  await stop(first, 'immediate');
  expect(await promote(second), 'the standby is not promoted');
  await archiveSegment(second);
  expect(readLog(second).includes('this site archives nothing'), 'the log does not warn');
  makeFolder(second.archive.write);
  expectCommand(world, second, { run: 'prune', says: /Removed 0 files/ });
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'mode=755', 'unmounted', second.archive.write]);
  await addRow(second);
  await sql(second, 'select pg_switch_wal()');
  await untilTrue(second, 'select failed_count > 0 from pg_stat_archiver');
}

async function restoreWithLateMirror(world: World): Promise<void> {
  const [first, second] = await startPair(world, 'archive_mode = on\nwal_keep_size = 0');
  makeFolder(second.archive.write);
  await expectJob(actAs(world, first), first, { run: 'backup take' });
  const mirrored = await archiveSegment(first);
  await archiveSegment(first);
  updateMirror(first, second);
  const late = await archiveSegment(first);
  await archiveSegment(first);
  await sql(first, 'checkpoint');
  await untilReplayed(first, second);
  await sql(second, 'checkpoint');
  await stop(first, 'immediate');
  expect(await promote(second), 'the standby is not promoted');
  const after = await archiveSegment(second);
  const there = actAs(world, second);
  await expectRestore(there, second, mirrored);
  await expectJob(there, second, {
    run: `backup restore --to ${after.to} --temporary`,
    code: 1,
    says: /ends before the target/,
  });
  await expectJob(there, second, {
    run: 'backup restore --to latest --temporary',
    code: 1,
    says: /mirror lacks 00000001/,
  });
  expectCommand(world, second, { run: 'archive', code: 3, says: /gap: [^]*run cfha backup take/ });
  updateMirror(first, second);
  for (const point of [late, after]) await expectRestore(there, second, point);
  await expectJob(there, second, { run: 'backup check' });
  expectCommand(world, second, { run: 'archive', says: /timelines 1,/ });
}

async function restoreWithoutMirror(world: World): Promise<void> {
  const [first, second] = await startPair(world, 'archive_mode = always\nwal_keep_size = 0');
  makeFolder(second.archive.write);
  expectCommand(world, second, { run: 'prune', says: /Removed 0 files/ });
  const there = actAs(world, second);
  await expectJob(there, second, { run: 'backup take' });
  const before = await archiveSegment(first);
  await archiveSegment(first);
  await sql(first, 'checkpoint');
  await untilReplayed(first, second);
  await untilArchived(second);
  await sql(second, 'checkpoint');
  await stop(first, 'immediate');
  expect(await promote(second), 'the standby is not promoted');
  for (const point of [before, await addRow(second)]) await expectRestore(there, second, point);
}

async function rewindAndFollow(world: World, standby: Site, primary: Site): Promise<void> {
  await stop(standby, 'fast');
  await sql(primary, 'checkpoint');
  await rewind(standby, primary);
  await startFollowing(world, standby, primary);
}

async function rejoinRogue(world: World): Promise<void> {
  const [first, second] = await startPair(world, 'archive_mode = on\nwal_keep_size = 64MB');
  makeFolder(second.archive.write);
  expect(await promote(second), 'the standby is not promoted');
  await archiveSegment(second);
  updateMirror(second, first);
  await archiveSegment(first);
  await rewindAndFollow(world, second, first);
  expectCommand(world, second, { run: 'prune', says: /That WAL is now in .*former-/ });
  // The second site chooses timeline 2 again, and the first site's mirror still has the rogue's timeline 2.
  await stop(first, 'fast');
  expect(await promote(second), 'the standby is not promoted');
  await archiveSegment(second);
  const { rows } = await archiveSegment(second);
  await startFollowing(world, first, second);
  expect(
    (await readValue(first, "select string_agg(n::text, ' ') from rows")) === rows,
    'the first site has other rows',
  );
  const run = 'backup restore --to latest --temporary';
  await expectJob(actAs(world, first), first, { run, code: 1, says: /00000002.history differs/ });
}

async function failOverInSharedDirectory(world: World): Promise<void> {
  const [first, second] = await startPair(world, 'archive_mode = on\nwal_keep_size = 64MB', world.archive);
  await expectJob(actAs(world, first), first, { run: 'backup take' });
  const before = await archiveSegment(first);
  await untilReplayed(first, second);
  expectCommand(world, second, { run: 'prune', says: /^(?![^]*Removed)/ });
  expect(await promote(second), 'the standby is not promoted');
  // The first site still runs, and archives a commit that the failover has abandoned.
  await archiveSegment(first);
  const after = await archiveSegment(second);
  expectCommand(world, first, { run: 'prune', code: 1, says: /another server has been promoted/ });
  await rewindAndFollow(world, first, second);
  for (const point of [before, after]) await expectRestore(actAs(world, second), second, point);
  expectCommand(world, first, { run: 'archive', says: /timelines 1 2,/ });
}

/** cfha 1.0.0 and the reference copy the files, and leave no mark. */
async function continueUnmarkedArchive(world: World): Promise<void> {
  const [first, second] = await startPair(world, 'archive_mode = on\nwal_keep_size = 0');
  const { write } = first.archive;
  await stop(second, 'fast');
  await stop(first, 'fast');
  rmSync(join(write, markFileName));
  await startServer(first, `archive_command = 'cp %p ${write}/%f'`);
  await archiveSegment(first);
  await archiveSegment(first);
  await sql(first, 'checkpoint');
  updateMirror(first, second);
  await untilReplayed(first, await startServer(second));
  expect(readLog(second).includes('restored log file'), 'the standby has not read the mirror');
  const old = readdirSync(write);
  await stop(first, 'fast');
  await startServer(first, formatCommands(world, first));
  await archiveSegment(first);
  expectCommand(world, first, { run: 'prune', says: /Removed 0 files/ });
  expect(
    [markFileName, ...old].every((name) => existsSync(join(write, name))),
    'the archive lacks its mark or old files',
  );
}

async function pruneOldWal(world: World): Promise<void> {
  const [first] = await startPair(world, 'archive_mode = on');
  const { write } = first.archive;
  await archiveSegment(first);
  await sql(first, "select pg_create_physical_replication_slot('cfha_global', true)");
  const held = await readValue(first, 'select pg_walfile_name(restart_lsn) from pg_replication_slots');
  await archiveSegment(first);
  for (const name of readdirSync(write)) utimesSync(join(write, name), 1, 1);
  await archiveSegment(first);
  await sql(first, 'checkpoint');
  expectCommand(world, first, { run: 'prune', says: /Removed [1-9].*replication slot cfha_global/ });
  expect(existsSync(join(write, held)), `${held} is removed, although a slot needs it`);
  await sql(first, "select pg_drop_replication_slot('cfha_global')");
  expectCommand(world, first, { run: 'prune', says: /Removed [1-9].*younger than 7 days/ });
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=8m,mode=777', 'small', write]);
  await archiveSegment(first);
  expectCommand(world, first, { run: 'prune', says: /WARNING: WAL archive: .*full in less than a day/ });
}

async function pruneWithLostMirror(world: World): Promise<void> {
  const [first, second] = await startPair(world, 'archive_mode = on');
  makeFolder(second.archive.write);
  await expectJob(actAs(world, first), first, { run: 'backup take' });
  updateMirror(first, second);
  expectCommand(world, second, { run: 'prune', says: /Removed 0 files/ });
  rmSync(join(`${second.archive.read}.volume`, markFileName));
  expectCommand(world, second, {
    run: 'prune',
    code: 1,
    says: /backups there may need old WAL, so nothing was removed/,
  });
}

async function pruneSharedDirectoryWithoutMirror(world: World): Promise<void> {
  const [first, second] = await startPair(world, 'archive_mode = on', world.archive);
  await archiveSegment(first);
  writeFileSync(second.config, readFileSync(second.config, 'utf8').replace(/read: .*/, 'read: /nowhere'));
  expectCommand(world, second, { run: 'prune', says: /^(?![^]*Removed)/ });
}

async function restoreWithoutOwnArchive(world: World): Promise<void> {
  const [first, second] = await startPair(world, 'archive_mode = on');
  await expectJob(actAs(world, first), first, { run: 'backup take' });
  const point = await archiveSegment(first);
  await archiveSegment(first);
  updateMirror(first, second);
  const there = actAs(world, second);
  for (const run of ['backup list', 'backup check', 'backup restore --to latest --temporary'])
    await expectJob(there, second, { run, code: 1, says: /mirror alone may lack the latest commits/ });
  makeFolder(second.archive.write);
  execFileSync(world.cfha, ['wal', 'init', '--directory', second.archive.write, '--data', second.data]);
  await expectRestore(there, second, point);
}

const onPair = (name: string, play: (world: World) => Promise<void>): Case<World> => ({
  name: `pair: ${name}`,
  level: 'full',
  play,
});

export const pairCases: readonly Case<World>[] = [
  onPair('a site removes no WAL while a mirror with backups is unreadable', pruneWithLostMirror),
  onPair('a standby reads the WAL that its primary has removed from a mirror that appears late', catchUpFromMirror),
  onPair(
    'a second site without an archive warns; one that has lost its archive retains the WAL',
    promoteWithoutArchive,
  ),
  onPair(
    'a restore fails while the mirror lacks WAL, and has the right rows when the WAL arrives',
    restoreWithLateMirror,
  ),
  onPair('with archive_mode = always, a site restores across a failover without a mirror', restoreWithoutMirror),
  onPair('the timeline of a rogue is moved aside, and misleads neither site', rejoinRogue),
  onPair('both sites archive into one directory, and restore across a failover', failOverInSharedDirectory),
  onPair(
    'a standby does not prune a shared directory while archive.read is missing',
    pruneSharedDirectoryWithoutMirror,
  ),
  onPair('cfha backup refuses the mirror alone, until the site has an archive', restoreWithoutOwnArchive),
  onPair('the archive of an earlier version is read and continued', continueUnmarkedArchive),
  onPair('old WAL stays for a slot, and a filling archive is reported', pruneOldWal),
];
