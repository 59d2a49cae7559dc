// Makes this suite's view of the machine a node of a recorded cluster. A command has no network there, and cannot reach
// systemd.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeFolder, type World } from './servers.ts';
import { root } from '../checkout.ts';
import { isEnclosed } from '../postgres/rig.ts';

export const withoutNetwork = ['unshare', '--net'];
export const cfha = '/usr/sbin/cfha';
export const healthyCib = readFileSync(join(root, 'test/recordings/cibadmin/2.1.5/region.xml'), 'utf8');

const programs = {
  cibadmin: 'cat /etc/cib.xml',
  crm_node: 'echo db1',
  crm_attribute: 'true',
  'corosync-cfgtool': 'false',
  ping: 'false',
  logger: 'true',
  systemctl: 'true',
};

/** Gives the node this CIB, with the data directory of the world's first server. */
export function setCib(world: World, cib: string): void {
  const data = world.servers[0]?.data ?? join(world.root, 'no-data');
  const socket = `<nvpair id="socket" name="socketdir" value="${join(data, '..')}"/>`;
  writeFileSync(
    '/etc/cib.xml',
    cib.replaceAll('/var/lib/postgresql/15/main', data).replace(/<nvpair[^>]*"pgdata"/, `${socket}$&`),
  );
}

/** Does the work with layers over the directories that a node has. */
export async function onRecordedNode(world: World, work: (world: World) => Promise<void>): Promise<void> {
  assert(isEnclosed());
  const [layers, folders] = [join(world.root, 'layers'), ['/etc', '/usr/sbin']];
  const hidden = [layers, '/run', '/var/lib/postgresql'];
  mkdirSync(layers);
  for (const folder of hidden) execFileSync('mount', ['-t', 'tmpfs', '-o', 'mode=755', 'node', folder]);
  for (const folder of folders) {
    const [upper, scratch] = [join(layers, folder, 'upper'), join(layers, folder, 'work')];
    for (const one of [upper, scratch]) mkdirSync(one, { recursive: true, mode: 0o755 });
    execFileSync('mount', [
      '-t',
      'overlay',
      '-o',
      `lowerdir=${folder},upperdir=${upper},workdir=${scratch}`,
      'node',
      folder,
    ]);
  }
  for (const [name, script] of Object.entries({ ...programs, cfha: '' })) {
    rmSync(`/usr/sbin/${name}`, { force: true });
    writeFileSync(`/usr/sbin/${name}`, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }
  execFileSync('mount', ['--bind', world.cfha, cfha]);
  mkdirSync('/run/systemd');
  makeFolder('/var/lib/postgresql/tmp');
  setCib(world, healthyCib);
  await work(world).finally(() => execFileSync('umount', ['--lazy', ...folders, ...hidden]));
}
