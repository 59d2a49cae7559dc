// Patroni's etcd: one member on the administrator's host, so that no fault of a node hits it. The member ends with the
// testbed.
import { closeSync, existsSync, openSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { createGroups, killGroup } from '../../../harness/testbed/host/cgroups.ts';
import { adminAddress, type Layout } from '../../../harness/testbed/layout.ts';
import { must } from '../../../harness/testbed/processes.ts';
import type { Testbed } from '../../../harness/testbed/testbed.ts';
import { waitUntil } from '../../../harness/waiting.ts';
import { ensurePackages } from './patroni-packages.ts';

export const etcdAddress = `${adminAddress}:2379`;

/**
 * Unpacks Debian's package into the testbed's folder, because an installation would start a service on this machine.
 */
async function ensureProgram(layout: Layout): Promise<string> {
  const root = join(layout.dir, 'etcd');
  const program = join(root, 'usr/bin/etcd');
  if (!existsSync(program)) await must('dpkg-deb', ['--extract', (await ensurePackages(layout)).etcd, root]);
  return program;
}

export const stopEtcd = ({ layout }: Testbed): Promise<void> => killGroup(layout, 'etcd');

/** Starts an empty etcd. Patroni fills it again from its data directories. */
export async function startEtcd(testbed: Testbed): Promise<void> {
  const { layout } = testbed;
  const program = await ensureProgram(layout);
  const [data, log] = [join(layout.dir, 'etcd/data'), join(layout.dir, 'etcd/log')];
  await stopEtcd(testbed);
  rmSync(data, { recursive: true, force: true });
  const url = `http://${etcdAddress}`;
  const argv = [program, '--data-dir', data, '--listen-client-urls', url, '--advertise-client-urls', url];
  const inGroup = ['sh', '-euc', 'echo $$ >"$0/cgroup.procs"; exec "$@"', createGroups(layout, 'etcd')[0] ?? ''];
  const output = openSync(log, 'w');
  testbed.start('admin', [...inGroup, ...argv], { stdio: ['ignore', output, output] }).unref();
  closeSync(output);
  const connect = ['bash', '-c', `exec 3<>/dev/tcp/${etcdAddress.replace(':', '/')}`];
  await waitUntil(`etcd listens (${log})`, async () => (await testbed.exec('admin', connect)).code === 0, 60);
}
