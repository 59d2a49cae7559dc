// Disks for nodes: loop devices of this machine, by the same name on every node, as /dev/disk/by-id would give them.
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { must } from '../testbed/processes.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { expect } from '../waiting.ts';

export type Disk = Readonly<{ device: string; file: string }>;

/** What a disk is made with: room, and the file system that is on it already. */
export type Wanted = Readonly<{ name: string; size: string; filesystem?: readonly string[] }>;

export type Disks = Readonly<{
  make: (wanted: Wanted) => Promise<Disk>;
  /** The disk is there, as /dev/NAME, until the node's next boot; one that had the name is not any more. */
  attach: (node: string, disk: Disk, name: string) => Promise<void>;
  /**
   * The same, and each later boot mounts the disk if /etc/fstab has it. In a container, systemd ignores the devices of
   * that file.
   */
  install: Disks['attach'];
}>;

const attaching = '[ -b "$1" ] || mknod "$1" b "$2" "$3"; ln -sfn "$1" "/dev/$4"';

const installing = `cat >"/etc/systemd/system/disk-$4.service" <<END
[Unit]
DefaultDependencies=no
After=local-fs.target
Before=sysinit.target
[Service]
Type=oneshot
ExecStart=-mknod $1 b $2 $3
ExecStart=ln -sfn $1 /dev/$4
ExecStart=-mount /dev/$4
[Install]
WantedBy=sysinit.target
END
systemctl enable --quiet "disk-$4.service"
${attaching}`;

/** Plays with disks; at the end the nodes that had them are without power, and the disks are gone. */
export async function withDisks<T>(testbed: Testbed, play: (disks: Disks) => Promise<T>): Promise<T> {
  const folder = join(testbed.layout.dir, 'disks');
  mkdirSync(folder, { recursive: true });
  const made: string[] = [];
  const nodes = new Set<string>();
  const make: Disks['make'] = async ({ name, size, filesystem }) => {
    const file = join(folder, name);
    await must('truncate', ['-s', size, file]);
    if (filesystem !== undefined) await must('mkfs.ext4', ['-q', '-F', ...filesystem, file]);
    const device = (await must('losetup', ['--find', '--show', file])).trim();
    made.push(device);
    return { device, file };
  };
  const connectBy =
    (script: string): Disks['attach'] =>
    async (node, { device }, name) => {
      const numbers = (await must('stat', ['-c', '%Hr %Lr', device])).trim().split(' ');
      const { code, stderr } = await testbed.exec(node, ['sh', '-euc', script, 'attach', device, ...numbers, name]);
      expect(code === 0, `${node}: ${device} was not attached: ${stderr}`);
      nodes.add(node);
    };
  try {
    return await play({ make, attach: connectBy(attaching), install: connectBy(installing) });
  } finally {
    // What is mounted in a node is so until its namespaces are gone.
    for (const node of nodes) await testbed.power('off', node);
    for (const device of made) await must('losetup', ['--detach', device]);
    rmSync(folder, { recursive: true });
  }
}
