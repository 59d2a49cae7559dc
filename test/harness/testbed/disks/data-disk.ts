// A container's own ext4 disk for /var/lib/postgresql, and its faults. The image is a file of the node, which mounts it
// at each boot. So the disk survives fencing, and is part of each save.
import { expect } from '../../waiting.ts';
import type { Testbed } from '../testbed.ts';

const mountPoint = '/var/lib/postgresql';
const image = '/var/lib/data-disk.img';
const ballast = `${mountPoint}/ballast`;

// Another node may take the free device first. The kernel frees the device with its last mount.
const mounting = `#!/bin/sh
[ -c /dev/loop-control ] || mknod -m 600 /dev/loop-control c 10 237
for attempt in 1 2 3 4 5 6 7 8 9; do
  device=$(losetup --find | cut -d' ' -f1)
  [ -b "$device" ] || mknod -m 600 "$device" b $(tr : ' ' <"/sys/block/\${device#/dev/}/dev")
  mount -t ext4 -o "loop=$device,errors=remount-ro,noinit_itable" ${image} ${mountPoint} && exit
  sleep 1
done
exit 1`;

const unit = `[Unit]
DefaultDependencies=no
Before=sysinit.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/local/sbin/mount-data-disk
[Install]
WantedBy=sysinit.target`;

const creation = `
[ ! -e ${image} ] || exit 0
echo "$2" >/usr/local/sbin/mount-data-disk; chmod +x /usr/local/sbin/mount-data-disk
echo "$3" >/etc/systemd/system/data-disk.service
truncate --size="$1"M ${image}; mkfs.ext4 -q -m 0 -N 20000 -b 4096 -E lazy_journal_init ${image}
active=$(systemctl list-units --state=active --plain --no-legend 'postgresql@*' | cut -d' ' -f1)
[ -z "$active" ] || systemctl stop $active
mv ${mountPoint} ${mountPoint}.old; mkdir ${mountPoint}
systemctl enable --quiet --now data-disk.service
rmdir ${mountPoint}/lost+found; cp -a ${mountPoint}.old/. ${mountPoint}/; rm -r ${mountPoint}.old
[ -z "$active" ] || systemctl start $active`;

/** Mounts a FUSE file system whose server never answers. */
const blocking = `[ -c /dev/fuse ] || mknod -m 600 /dev/fuse c 10 229
systemd-run --quiet --collect --unit=silent-mount sh -ec "exec 9<>/dev/fuse
  mount -i --no-canonicalize -t fuse -o fd=9,rootmode=40000,user_id=0,group_id=0,allow_other silent $1; exec sleep infinity"
until grep -q '^silent ' /proc/mounts; do systemctl is-active --quiet silent-mount; sleep 0.2; done`;

/** Without this guard, a fault on a node without a data disk would hit the host's file system. */
const guard = `findmnt --noheadings --output SOURCE --mountpoint ${mountPoint} | grep -q '^/dev/loop[0-9]*$' ||
  { echo 'the node has no data disk' >&2; exit 1; }`;

/** The data disk of a node. A power-off ends a freeze and the read-only state; the ballast stays. */
export function dataDiskOf(testbed: Testbed, node: string) {
  const shell = async (script: string, ...args: readonly string[]): Promise<void> => {
    const { code, stderr } = await testbed.exec(node, ['sh', '-euc', script, 'data-disk', ...args]);
    expect(code === 0, `the data disk of ${node}: ${stderr}`);
  };
  const change = (script: string) => shell(`${guard}\n${script}`);
  return {
    /** Moves /var/lib/postgresql to a new disk, unless the node has one. Pacemaker must not run PostgreSQL there. */
    create: (megabytes = 8000) => shell(creation, String(megabytes), mounting, unit),
    /** Every write waits in the kernel, and no signal ends the wait. Reads continue. */
    freeze: () => change(`fsfreeze --freeze ${mountPoint}`),
    /** Does nothing if the node is off, or the disk is not frozen. */
    thaw: async (): Promise<void> => {
      if (!testbed.isOn(node)) return;
      await change(`said=$(fsfreeze --unfreeze ${mountPoint} 2>&1) || echo "$said" | grep -q 'Invalid argument'`);
    },
    /** Every call with a path below `directory` waits, even stat, as on a hard NFS mount without its server. */
    blockPaths: (directory: string) => shell(`${guard}\n${blocking}`, directory),
    /** The calls that still wait then fail. */
    unblockPaths: (directory: string) =>
      shell('umount --lazy --no-canonicalize -i "$1"; systemctl stop silent-mount', directory),
    /** Aborts the journal, as ext4 does after an I/O error. */
    makeReadOnly: () => change(`mount -o remount,abort ${mountPoint}`),
    /** Takes all free space but `leftMegabytes`. The ballast uses no space on the host. */
    fill: (leftMegabytes = 0) =>
      change(`rm -f ${ballast}; sync -f ${mountPoint}
        bytes=$(($(df --block-size=1 --output=avail ${mountPoint} | tail -1) - ${leftMegabytes * 2 ** 20}))
        said=$(fallocate --length $bytes ${ballast} 2>&1) || echo "$said" | grep -q 'No space left'`),
    removeBallast: () => change(`rm -f ${ballast}; sync -f ${mountPoint}`),
  };
}
