// Debian's packages for Patroni and etcd, fetched once for a testbed.
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { mustBeUp } from '../../../harness/testbed/definition.ts';
import { fetchPackages } from '../../../harness/testbed/disks/packages.ts';
import type { Layout } from '../../../harness/testbed/layout.ts';
import { expect } from '../../../harness/waiting.ts';

const names = ['patroni', 'python3-etcd', 'iputils-arping', 'etcd-server'];

/** Returns the paths of etcd's package, and of those that a node needs for Patroni. */
export async function ensurePackages(layout: Layout): Promise<Readonly<{ etcd: string; forNodes: readonly string[] }>> {
  const folder = join(layout.dir, 'packages/patroni');
  const complete = join(folder, 'complete');
  if (!existsSync(complete)) {
    const { suite, rootfs } = mustBeUp(layout);
    await fetchPackages({ suite, names, folder, status: join(rootfs, 'var/lib/dpkg/status') });
    writeFileSync(complete, '');
  }
  const paths = readdirSync(folder).flatMap((name) => (name.endsWith('.deb') ? [join(folder, name)] : []));
  const etcd = paths.find((path) => path.includes('/etcd-server_'));
  expect(etcd !== undefined, `${folder} lacks etcd-server`);
  return { etcd, forNodes: paths.filter((path) => path !== etcd) };
}
