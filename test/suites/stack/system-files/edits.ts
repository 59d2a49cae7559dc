// Edits of /etc/fstab and /etc/hosts, as people have saved these files.
import assert from 'node:assert/strict';
import { buildArchiveMount } from '../../../../region/inventory/mounts.ts';
import { quoted } from '../../../../lib/host/processes/shell.ts';
import { addHostCall } from '../../../../bootstrap/hosts/hosts-file.ts';
import { aContext } from '../../../unit/bootstrap/pretend-hosts.ts';
import { formatAnsweringLine, formatCallLine, onEachDebian } from './debian.ts';
import { buildLookRequest } from '../../../../bootstrap/look/look-request.ts';
import { lookCall } from '../../../../bootstrap/look/call.ts';
import { mountCall } from '../../../../bootstrap/storage/mount-point.ts';
import { parseLook } from '../../../harness/bootstrap/look.ts';

const directory = String.raw`/srv/Team Drive, it's/a\b ü`;
const memory = { from: 'tmpfs', type: 'tmpfs' };
const mount = (keys: Parameters<typeof buildArchiveMount>[1]): string =>
  formatCallLine(mountCall, buildArchiveMount(directory, keys));
const addHost = formatCallLine(addHostCall, { address: '10.0.0.2', name: 'db2' });

export const editCases = [
  ...onEachDebian(
    'system files: an fstab without a final newline gets one line, which mount and cfha read',
    'release',
    async (run) => {
      const { spec, layout } = aContext();
      const withMount = { ...spec, postgres: { ...spec.postgres, archive: { directory, mount: memory } } };
      const stdout = await run(String.raw`printf '# b\374ro\r\nUUID=1 /var xfs defaults 0 0' | tee /before >/etc/fstab
${mount(memory)}; umount ${quoted(directory)}; ${mount(memory)}
echo >>/before; head -n -1 /etc/fstab | cmp - /before
${formatAnsweringLine(lookCall, buildLookRequest(withMount, layout, 'db1'))}`);
      const host = parseLook({ code: 0, stdout, stderr: '' });
      assert.partialDeepStrictEqual(host.folders, { [directory]: { from: 'tmpfs', fstab: 'tmpfs' } });
    },
  ),
  ...onEachDebian('system files: a mount that fails gets no line in fstab', 'release', async (run) => {
    for (const keys of [
      { ...memory, options: 'szie=1m' },
      { from: '/dev/missing', type: 'ext4' },
    ])
      assert.equal(await run(`: >/etc/fstab; ${mount(keys)} 2>/dev/null || echo refused; cat /etc/fstab`), 'refused\n');
  }),
  ...onEachDebian(
    'system files: /etc/hosts keeps its bytes, owner, mode and attributes, also as a link or a mount',
    'release',
    async (run) => {
      for (const place of [
        'mv /hosts /etc/hosts',
        'ln -sf /hosts /etc/hosts',
        ': >/etc/hosts; mount --bind /hosts /etc/hosts',
      ]) {
        const output =
          await run(String.raw`printf '# b\374ro\r\n10.0.0.1 db1' >/hosts; chown daemon:adm /hosts; chmod 664 /hosts
python3 -c 'import os; os.setxattr("/hosts", "trusted.label", b"kept")'
${place}; umask 077; ${addHost}
printf '# b\374ro\r\n10.0.0.1 db1\n10.0.0.2 db2\n' | cmp - /etc/hosts; [ ! -e /hosts ] || cmp /hosts /etc/hosts
stat -L -c '%U:%G %a' /etc/hosts; python3 -c 'import os; print(os.getxattr("/etc/hosts", "trusted.label").decode())'`);
        assert.equal(output, 'daemon:adm 664\nkept\n');
      }
    },
  ),
];
