// Converts a container into a machine. Packages are installed and files are labelled before, without the cost of
// emulation.
import { readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { installPackages } from '../../suite/debian-packages.ts';
import { mustBeUp } from '../definition.ts';
import { addressOf, nodeFiles, prefixLength, type Layout } from '../layout.ts';
import { commandOnNode, shutDown } from '../node.ts';
import { offerPackages } from '../disks/packages.ts';
import { must } from '../processes.ts';

/** Installs Debian's kernel and more packages on a running container. */
export async function installKernel(layout: Layout, node: string, more: readonly string[] = []): Promise<void> {
  const names = ['tiny-initramfs', 'linux-image-amd64', ...more];
  await offerPackages(layout, node, { suite: mustBeUp(layout).suite, names });
  const { file, args } = commandOnNode(layout, node, ['sh', '-s', `${addressOf(node)}/${prefixLength}`, ...names]);
  await must(file, args, { input: readFileSync(`${import.meta.dirname}/install-kernel.sh`, 'utf8') });
}

/**
 * Shuts down a container that has a kernel. The node's next boot is that of a machine, with SELinux enforcing if a
 * policy is installed.
 */
export async function convertToMachine(layout: Layout, node: string): Promise<void> {
  installPackages({
    'qemu-system-x86': '/usr/bin/qemu-system-x86_64',
    'qemu-utils': '/usr/bin/qemu-img',
    e2fsprogs: '/sbin/mkfs.ext4',
  });
  await shutDown(layout, node, 90);
  const { root, dir } = nodeFiles(layout, node);
  await must('unshare', ['--mount', `${import.meta.dirname}/make-disk.sh`, root, `${dir}/disk.raw`]);
}

/**
 * Creates a blank disk, which each machine has as /dev/vdb from its next power-on. A save does not contain this disk.
 */
export function createSharedDisk({ sharedDisk }: Layout, megabytes: number): void {
  // A machine that still runs keeps the former file.
  rmSync(sharedDisk, { force: true });
  writeFileSync(sharedDisk, '');
  truncateSync(sharedDisk, megabytes * 1024 * 1024);
}
