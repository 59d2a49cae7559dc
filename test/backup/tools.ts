// Backups by pgBackRest and Barman, with the configurations of docs/backup.md.
import { execFileSync } from 'node:child_process';
import { globSync, renameSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { start, stop, type Instance } from '../rejoin/instance.ts';
import { say, type Case } from '../suite/case.ts';
import { installPackages } from '../suite/debian-packages.ts';
import { addRow, expectRestore } from './points.ts';
import {
  addServer,
  asPostgres,
  expectJob,
  failOver,
  flipByte,
  makeFolder,
  startPrimary,
  startStandby,
  type World,
} from './servers.ts';

type Tool = {
  readonly archiveCommand: (store: string) => string;
  readonly configuration: (store: string, server: Instance) => string;
  readonly prepare: readonly string[];
};

const tools: Readonly<Record<string, Tool>> = {
  pgbackrest: {
    archiveCommand: () => 'pgbackrest --stanza=dc1 archive-push %p',
    configuration: (store, { data, folder }) =>
      `[global]\nrepo1-path=${store}\nrepo1-retention-full=2\ncompress-type=none\nlog-path=${store}\nlock-path=${store}\n[dc1]\npg1-path=${data}\npg1-socket-path=${folder}\n`,
    prepare: ['--stanza=dc1', 'stanza-create'],
  },
  barman: {
    archiveCommand: (store) => `rsync --fsync --mkpath %p ${store}/dc1/incoming/%f`,
    configuration: (store, { folder, rig }) =>
      `[barman]\nbarman_user = postgres\nbarman_home = ${store}\nlog_file = ${store}/log\n[dc1]\nconninfo = host=${folder} dbname=postgres\nbackup_method = postgres\narchiver = on\npath_prefix = ${rig.programs}\n`,
    prepare: ['switch-wal', '--force', '--archive', '--archive-timeout=60', 'dc1'],
  },
};

/** Hides the first segment after the failover. The check and a restore must report that, also without a server. */
async function expectGap(world: World, server: Instance, store: string): Promise<void> {
  const segment = globSync(`${store}/**/0000000200000000/00000002*`).sort()[0] ?? '';
  renameSync(segment, join(world.root, 'away'));
  const says = new RegExp(`lacks ${basename(segment).slice(0, 24)}`);
  say(await expectJob(world, server, { run: 'backup check', code: 3, says }));
  await expectJob(world, server, { run: `backup restore --to latest --into ${addServer(world).data}`, code: 1, says });
  renameSync(join(world.root, 'away'), segment);
}

async function restoreWithTool(world: World, name: string, tool: Tool): Promise<void> {
  installPackages({ rsync: '/usr/bin/rsync', [name]: `/usr/bin/${name}` });
  const [store, file] = [join(world.root, 'store'), join(world.root, 'tool.conf')];
  makeFolder(store);
  const primary = await startPrimary(world, `archive_command = '${tool.archiveCommand(store)}'`, 16);
  writeFileSync(file, tool.configuration(store, primary));
  execFileSync('mount', ['--bind', file, `/etc/${name}.conf`]);
  asPostgres(name, ...tool.prepare);
  world.settings = { archive: undefined, backup: { [name]: 'dc1', scratch: world.root } };
  const standby = await startStandby(world, primary);
  await expectJob(world, primary, { run: 'backup take' });
  await sleep(1000); // pgBackRest records the end of a backup in seconds
  const before = await addRow(primary);
  await failOver(primary, standby);
  writeFileSync(file, tool.configuration(store, standby));
  const after = await addRow(standby);
  const last = await addRow(standby);
  for (const point of [before, after]) await expectRestore(world, standby, point);
  await stop(standby, 'fast');
  await expectRestore(world, standby, { ...last, to: 'latest' });
  await expectGap(world, standby, store);
  await start(standby);
  for (const command of ['take', 'prove', 'check', 'list'])
    say(await expectJob(world, standby, { run: `backup ${command}` }));
  flipByte(globSync(`${store}/**/2*/*/global/1262`)[0] ?? '', 8000);
  say(await expectJob(world, standby, { run: 'backup check', code: 3, says: /BACKUP_DAMAGED/ }));
}

export const toolCases = Object.entries(tools).map(([name, tool]): Case<World> => ({
  ...{
    core: false,
    name: `${name}: a restore before and after a failover has exactly the earlier rows, and damage is reported`,
  },
  play: (world) => restoreWithTool(world, name, tool),
}));
