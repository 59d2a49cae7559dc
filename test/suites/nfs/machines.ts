// Two machines: a filer with the kernel's NFS server, and a node that enforces SELinux and has a PostgreSQL instance.
import { copyFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { adaptPolicy, selinuxPackages } from '../../harness/machines/selinux.ts';
import type { Stage } from '../../harness/region/stage.ts';
import { shell } from '../../harness/region/words.ts';
import { nodeFiles } from '../../harness/testbed/layout.ts';
import { convertToMachine, installKernel } from '../../harness/testbed/machine/conversion.ts';

export const [filer, client] = ['db1', 'db2'];
/** The filer's file system, its exported directory, and the mount point on the node. */
export const [volume, exported, archive] = ['/srv/volume', '/srv/volume/wal', '/srv/wal'];
export const serverLog = '/var/log/postgresql/server.log';

const withoutPcsd = 'systemctl --quiet disable pcsd pcsd-ruby';

// The grace period after the server's boot is 90 s by default.
const prepareFiler = `mkdir -p /srv/content/wal ${volume}; mkfs.ext4 -q -m 0 -O quota -d /srv/content /srv/volume.img 200M
echo '/srv/volume.img ${volume} ext4 loop,usrquota 0 0' >>/etc/fstab
echo '${exported} 10.77.0.0/24(rw,sync,root_squash,no_subtree_check)' >/etc/exports
printf '[nfsd]\\ngrace-time=15\\nlease-time=15\\n' >/etc/nfs.conf.d/grace.conf
# udev activates logical volumes at boot. It must not rename eth0.
systemctl --quiet unmask systemd-udevd.service systemd-udev-trigger.service systemd-udevd-control.socket systemd-udevd-kernel.socket
ln -s /dev/null /etc/systemd/network/99-default.link
systemctl --quiet enable nfs-server; ${withoutPcsd}`;

// A region has a logger too, which delays a stop until every archive_command and restore_command has ended. With
// `exec`, Debian's shell behaves like EL's: no shell remains between the archiver and the command.
const prepareClient = ({ paths: { programs, data } }: Stage) => `cd /
runuser -u postgres -- ${programs}/initdb --no-sync --wal-segsize=1 ${data} >/dev/null
cat >>${data}/postgresql.conf <<CONF
logging_collector = on
log_directory = '${dirname(serverLog)}'
log_filename = '${basename(serverLog)}'
archive_mode = on
archive_command = 'exec /usr/sbin/cfha wal archive %p %f'
CONF
mkdir /etc/cfha; printf 'directory = ${archive}\\ndata = ${data}\\n' >/etc/cfha/wal.conf; ${withoutPcsd}`;

/** Leaves both machines off. */
export async function buildMachines(stage: Stage): Promise<void> {
  const { testbed } = stage;
  await testbed.load('bare');
  await installKernel(testbed.layout, filer, ['nfs-kernel-server', 'quota', 'lvm2', 'xfsprogs', 'udev']);
  await shell(stage, filer, prepareFiler);
  await installKernel(testbed.layout, client, ['nfs-common', ...selinuxPackages]);
  await adaptPolicy(stage, client);
  for (const node of [filer, client]) copyFileSync(stage.cfha, `${nodeFiles(testbed.layout, node).root}/usr/sbin/cfha`);
  await shell(stage, client, prepareClient(stage));
  for (const node of [filer, client]) await convertToMachine(testbed.layout, node);
}
