// Faults of the NFS server. Each begins and ends with a mounted archive and a running PostgreSQL.
import { findArchiveMount } from '../../../region/inventory/mounts.ts';
import { expectNoDenials } from '../../harness/machines/selinux.ts';
import { expectReboot, waitForSuccess } from '../../harness/machines/waits.ts';
import type { Stage } from '../../harness/region/stage.ts';
import { shell } from '../../harness/region/words.ts';
import { expect } from '../../harness/waiting.ts';
import {
  asPostgres,
  context,
  expectArchiveError,
  inspectMount,
  reachMountGoal,
  remount,
  runAgent,
  switchWal,
} from './client.ts';
import { mapNames, restoreFromMirror, squashAllUsers } from './exports.ts';
import { createLogicalVolume } from './lvm.ts';
import { archive, client, exported, filer, volume } from './machines.ts';

/**
 * The export belongs to root at first. The goal must name the uid, and hold after the filer's administrator has set
 * that uid.
 */
export async function startArchiving(stage: Stage): Promise<void> {
  const refusal = await reachMountGoal(stage).then(() => 'no refusal', String);
  const [, uid] = /root_squash.* to uid (\d+)/.exec(refusal) ?? [];
  expect(uid !== undefined, refusal);
  await stage.must(filer, ['chown', uid, exported]);
  await reachMountGoal(stage);
  await shell(stage, client, `${asPostgres} cfha wal init`);
  await runAgent(stage, 'start');
}

async function pruneAsSquashedRoot(stage: Stage): Promise<void> {
  expect((await stage.on(client, ['ls', archive])).stderr.includes('Permission denied'), 'root is not squashed');
  for (const verb of ['prune', 'status']) stage.say(await stage.must(client, ['cfha', 'wal', verb]));
}

async function fillExport(stage: Stage): Promise<void> {
  const setQuota = (kilobytes: number) => `setquota -u "$(stat -c %u ${exported})" 0 ${kilobytes} 0 0 ${volume}`;
  const free = `$(df -B1 --output=avail ${volume} | tail -n 1)`;
  await shell(stage, filer, `fallocate -l $((${free} - 500000)) ${volume}/filling`);
  await expectArchiveError(stage, 'the file system is full');
  await shell(stage, filer, `${setQuota(100)}; rm ${volume}/filling`);
  await expectArchiveError(stage, 'the quota is used up');
  const short = await shell(
    stage,
    filer,
    `find ${exported} -name '0000*' ! -name '*.history' ! -size 1048576c; ${setQuota(0)}`,
  );
  expect(short === '', `incomplete segments in the archive: ${short}`);
}

/** A restore of the filer from its backup has this effect. */
async function recreateExport(stage: Stage): Promise<void> {
  const copy = `cp -a ${exported} ${exported}.new; rm -r ${exported}; mv ${exported}.new ${exported}`;
  await shell(stage, filer, `exportfs -ua; ${copy}; exportfs -ra`);
  await expectArchiveError(stage, 'the NFS file handle is stale');
  await reachMountGoal(stage);
}

async function expectFastStop(stage: Stage): Promise<void> {
  const log = await runAgent(stage, 'stop');
  expect(!log.includes('STOP_ESCALATED'), log);
}

async function bootWithoutFiler(stage: Stage): Promise<void> {
  await stage.testbed.power('off', filer);
  await expectArchiveError(stage, 'does not answer|input/output error');
  await expectFastStop(stage);
  await expectReboot(stage, client, () => stage.on(client, ['systemctl', 'reboot']));
  await waitForSuccess(stage, client, 'systemctl is-active multi-user.target');
  await runAgent(stage, 'start');
  // systemd gives up other mounts after 90 s.
  await waitForSuccess(stage, client, 'test "$(cut -d . -f 1 /proc/uptime)" -gt 180');
  await stage.testbed.power('on', filer);
  await waitForSuccess(stage, client, `findmnt ${archive}`);
}

async function hangHardMount(stage: Stage): Promise<void> {
  await remount(stage, 's/soft/hard/');
  await stage.testbed.net('cut', filer);
  await switchWal(stage);
  const { problems, commands } = await inspectMount(stage);
  expect(problems.join().includes('does not answer') && commands.length === 0, `the goal: ${problems.join()}`);
  await waitForSuccess(stage, client, `ps -eo stat,args | grep -q '^D.*cfha wal archive'`);
  await expectFastStop(stage);
  const standby = { rep_mode: 'slave', master_ip: '127.0.0.2', restore_command: '/usr/sbin/cfha wal restore %f %p' };
  const log = await runAgent(stage, 'start', standby);
  expect(log.includes('ARCHIVE_SILENT'), `the standby has not waited for its archive:\n${log}`);
  await stage.testbed.net('heal', filer);
  await shell(stage, client, `${asPostgres} ${stage.paths.programs}/pg_ctl promote -D ${stage.paths.data}`);
  await remount(stage, '');
}

/** Shows that the other tests pass because of the option, not because the policy permits NFS anyway. */
async function mountWithoutLabel(stage: Stage): Promise<void> {
  await expectNoDenials(stage, client);
  await remount(stage, 's/,context=[^,]*//');
  await expectArchiveError(stage, 'permission denied');
  await remount(stage, '');
}

/** The filer has no SELinux, so it mounts its own export. */
async function mountWithoutSelinux(stage: Stage): Promise<void> {
  const { from = '', options = '' } = findArchiveMount(context.spec) ?? {};
  await stage.must(filer, ['mount', '-t', 'nfs', '-o', `${options},fg`, from, '/mnt']);
  await stage.must(filer, ['umount', '/mnt']);
}

export const faults = [
  { name: 'root_squash: mount, archive, restore, and prune as root', play: pruneAsSquashedRoot },
  { name: 'the export is full, then the quota is used up: no incomplete segment', play: fillExport },
  { name: 'all_squash: bootstrap’s goal refuses an archive that every user can change', play: squashAllUsers },
  { name: 'mapped owner: bootstrap’s goal accepts an archive that only postgres can change', play: mapNames },
  { name: 'mirror: a site mounts the other archive read-only, and restores from it', play: restoreFromMirror },
  { name: 'stale handles: bootstrap’s goal mounts the export again', play: recreateExport },
  { name: 'soft mount, the filer is off: stop and boot end, and the mount follows the filer', play: bootWithoutFiler },
  { name: 'hard mount, the filer hangs: bootstrap’s look, stop, and a standby’s start end', play: hangHardMount },
  {
    name: 'LVM: bootstrap’s goals create a volume, refuse a used disk, and the boot mounts it',
    play: createLogicalVolume,
  },
  { name: 'a host without SELinux accepts the default options', play: mountWithoutSelinux },
  {
    name: 'SELinux: no denial with the default options, and no archiving without context=',
    play: mountWithoutLabel,
  },
] as const;
