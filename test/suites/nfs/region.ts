// A region whose WAL archive is on NFS. db2 is a machine that enforces SELinux, and mounts the archive. db1 is a
// container, whose kernel has no NFS: db1 has the archive's disk, and exports it with Ganesha.
import { findArchiveMount } from '../../../region/inventory/mounts.ts';
import {
  expectFencings,
  makePrimary,
  relaxTimeouts,
  skipPcsdAtBoot,
  waitUntilAllStream,
  withEmulation,
} from '../../harness/machines/emulation.ts';
import { adaptPolicy, expectNoDenials, selinuxPackages } from '../../harness/machines/selinux.ts';
import { patience, waitForSuccess } from '../../harness/machines/waits.ts';
import { offered } from '../../harness/region/kinds/bare-servers.ts';
import { withArchive } from '../../harness/region/kinds/jobs.ts';
import type { Stage } from '../../harness/region/stage.ts';
import { waitForPrimary } from '../../harness/region/until.ts';
import { shell } from '../../harness/region/words.ts';
import { expectNoLoss } from '../../harness/region/writing.ts';
import type { RegionCase } from '../../harness/suite/on-testbed.ts';
import { convertToMachine, installKernel } from '../../harness/testbed/machine/conversion.ts';
import { context, remount, switchWal } from './client.ts';
import { archive, client, exported, filer } from './machines.ts';

const ganeshaPackages = ['nfs-ganesha', 'nfs-ganesha-vfs'];

// The container's services may not call open_by_handle_at(2), so Ganesha does not run as a unit.
const startGanesha = `systemctl --quiet mask nfs-ganesha
apt-get -qq update; DEBIAN_FRONTEND=noninteractive apt-get -qq -y --no-install-recommends install ${ganeshaPackages.join(' ')} >/dev/null
cat >/etc/ganesha/ganesha.conf <<CONF
NFS_CORE_PARAM { Protocols = 4; Enable_RQUOTA = false; }
NFSV4 { Graceless = true; Only_Numeric_Owners = true; }
MDCACHE { Dir_Chunk = 0; }
EXPORT {
  Export_Id = 1; Path = ${archive}; Pseudo = ${exported}; Protocols = 4; Access_Type = RW; Squash = root_squash; SecType = sys;
  Attr_Expiration_Time = 0; FSAL { Name = VFS; }
}
CONF
mkdir -p /run/ganesha; ganesha.nfsd -L /var/log/ganesha.log </dev/null >/dev/null 2>&1`;

/** Replaces db2's mount of the disk by an NFS mount with bootstrap's options. */
async function moveClientToNfs(stage: Stage): Promise<void> {
  const { from = '', options = '' } = findArchiveMount(context.spec) ?? {};
  await offered(stage, filer, ganeshaPackages);
  await shell(stage, filer, startGanesha);
  await shell(stage, client, `echo '${from} ${archive} nfs ${options} 0 0' >/etc/fstab`);
  await relaxTimeouts(stage);
  await skipPcsdAtBoot(stage, client);
  await convertToMachine(stage.testbed.layout, client);
  await stage.testbed.power('on', client);
  await waitUntilAllStream(stage);
  await waitForSuccess(stage, client, `findmnt --types nfs4 ${archive}`);
}

/**
 * The NFS server hangs, and the primary crashes. db2 must be promoted without its archive, and archive once the server
 * is back.
 */
async function failOverWithoutFiler(stage: Stage): Promise<void> {
  await shell(stage, filer, `pkill -STOP ganesha.nfsd; kill -KILL "$(head -n 1 ${stage.paths.data}/postmaster.pid)"`);
  await waitForPrimary(stage, client, patience);
  await waitUntilAllStream(stage);
  const segment = await switchWal(stage);
  await shell(stage, filer, `test ! -e ${archive}/${segment}; pkill -CONT ganesha.nfsd`);
  await waitForSuccess(stage, filer, `test -e ${archive}/${segment}`);
}

async function playRegion(plain: Stage): Promise<void> {
  // The emulated standby may need over 30 s for its election. By default, the crashed primary would then start again.
  const emulated = withEmulation(plain, 'nfs', (text) =>
    text.replace('accept: [', '$&SELINUX_DIFFERS, ').replace('failover: safe', '$&, failure_timeout: 120'),
  );
  await plain.testbed.load('bare');
  await installKernel(plain.testbed.layout, client, ['nfs-common', ...selinuxPackages]);
  await adaptPolicy(plain, client);
  await withArchive(emulated, emulated.region.text, async (stage) => {
    await moveClientToNfs(stage);
    for (const kind of ['soft', 'hard']) {
      await makePrimary(stage, filer);
      await remount(stage, `s/soft/${kind}/`);
      await expectFencings(stage, 0, () => expectNoLoss(stage, `${kind} mount`, () => failOverWithoutFiler(stage)));
    }
    await expectNoDenials(stage, client);
  });
}

export const regionCase: RegionCase = {
  name: 'region: Pacemaker promotes a standby whose NFS server hangs, with a soft and a hard mount',
  level: 'full',
  mode: 'sync',
  play: playRegion,
};
