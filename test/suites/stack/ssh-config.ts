// Where `ssh db1` works, cfha reaches db1: with the real ssh, and an sshd behind a jump host. Both hosts are namespaces
// of the test.
import assert from 'node:assert/strict';
import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatYaml } from '../../../lib/config-file/yaml/writer.ts';
import { root } from '../../harness/checkout.ts';
import { inEachRelease, type Release } from '../../harness/platforms/in-release.ts';
import { aFile } from '../../unit/bootstrap/pretend-hosts.ts';

// The jump host 10.91.0.2 is also db1, whose own address has no route. The sshd at 10.91.0.1 is another host.
const setUp = `cd /root; mkdir -p .ssh bin /run/sshd
unshare --net sh -c 'echo $$ >far; exec sleep 3600' >/dev/null 2>&1 &
until [ -s far ]; do sleep 0.1; done
ip link add near up type veth peer far netns "$(cat far)"; ip address add 10.91.0.1/24 dev near
for key in host .ssh/id_ed25519; do ssh-keygen -qN '' -t ed25519 -f $key; done
cp .ssh/id_ed25519.pub /etc/ssh/admitted; cp .ssh/id_ed25519 agent-key
printf 'HostKey /root/host\\nAuthorizedKeysFile /etc/ssh/admitted\\nPort 22\\nPort 2222\\nKexAlgorithms curve25519-sha256\\n' >sshd_config
printf '%s\\n' 'A.User@corp.example:*:2001:100::/:/bin/sh' 'guest:*:2002:100::/:/bin/sh' >>/etc/passwd
echo '#2001 ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/team; echo "127.0.0.1 $(uname -n)" >/etc/hosts
/usr/sbin/sshd -f /root/sshd_config
nsenter -t "$(cat far)" -n sh -ec 'ip link set lo up; ip link set far up; ip address add 10.91.0.2/24 dev far
  ip address add 10.77.0.11 dev lo; /usr/sbin/sshd -f /root/sshd_config'
printf '#!/bin/sh\\nenv >>/root/inherited; exec ssh -W "$1" 10.91.0.2\\n' >bin/tunnel
printf '#!/bin/sh\\necho "reached by \${SUDO_USER:-root}" >&2; exit 1\\n' >/usr/sbin/cfha; chmod 755 bin/tunnel /usr/sbin/cfha
ssh-agent -a /run/agent >/dev/null 2>&1; SSH_AUTH_SOCK=/run/agent ssh-add -q agent-key
echo "10.*,[10.*]:2222 $(cat host.pub)" >.ssh/known_hosts`;

const env = { PATH: '/root/bin:/usr/sbin:/usr/bin:/sbin:/bin', XDG_RUNTIME_DIR: '/run', OF_FILE: 'canary' };
const byName = 'Host db1\nHostName 10.77.0.11\nProxyJump 10.91.0.2\n';
const byAddress = 'Host 10.77.0.11\nProxyJump 10.91.0.2\n';
const account = 'A.User@corp.example';

type Form = Readonly<{ config: string; says?: string; ssh?: object; before?: string }>;

const forms: readonly Form[] = [
  { config: byAddress },
  { config: byName },
  { config: `Host db1\nHostName 10.91.0.2\nPort 2222\nUser ${account}`, says: `reached by ${account}` },
  { config: `${byName}User guest`, ssh: { user: account }, says: `reached by ${account}` },
  { config: 'Host db1\nHostName 10.77.0.11\nProxyCommand tunnel %h:%p' },
  { config: 'Host 10.77.0.11\nProxyCommand $HOME/bin/tunnel %h:%p' },
  { config: 'Host *\nIdentityAgent ${XDG_RUNTIME_DIR}/agent\nIdentityFile /none\n' + byName },
  // What has worked without regard to these blocks still works.
  { config: `${byAddress}User guest\nPort 2200` },
  { config: `${byAddress}User guest` },
  { config: `${byAddress}Host db1\nHostName 10.91.0.1\nUser ${account}` },
  { config: 'Host db1\nHostName 10.91.0.1', says: 'that host does not have the address 10.77.0.11' },
  { config: 'Hots db1', says: 'Bad configuration option: hots' },
  { config: '', before: 'echo 10.91.0.2 db1 >>/etc/hosts; echo "db1 $(cat /root/host.pub)" >/root/.ssh/known_hosts' },
];

function writeFiles(release: Release, { config, ssh = {} }: Form): void {
  const write = (name: string, text: string): void =>
    writeFileSync(join(release.root, 'root', name), text, { mode: 0o600 });
  const password = { env: 'OF_FILE' };
  const postgres = {
    replication: { user: 'replicator', password },
    database: { name: 'app', owner: 'app', password },
    clients: aFile.postgres.clients,
  };
  const [first, second] = aFile.nodes.map(({ name: host, address }) => ({ host, address }));
  write('.ssh/config', `${config}\n`);
  write('region.yaml', formatYaml({ ...aFile, fencing: { ...aFile.fencing, password }, postgres, ssh }));
  write('sites.yaml', formatYaml({ pair: 'global', first, second, postgres, ssh }));
}

/** A relayed command, and the shared connections of a region and of a pair. */
const calls = ['backup list /root/region.yaml --on db1', 'status /root/region.yaml', 'status /root/sites.yaml'];

async function reachByEachForm(release: Release): Promise<void> {
  copyFileSync(join(root, 'dist/cfha'), join(release.root, 'root/cfha'));
  await release.shell(setUp);
  for (const form of forms) {
    const { config, says = 'reached by root', before = '' } = form;
    writeFiles(release, form);
    await release.shell(before);
    for (const call of calls) {
      const { stdout, stderr } = await release.run(['/root/cfha', ...call.split(' ')], { env });
      assert.ok((stdout + stderr).includes(says), `cfha ${call}, with\n${config}\nsays: ${stdout}${stderr}`);
    }
  }
  assert.doesNotMatch(await release.shell('cat /root/inherited'), /canary/);
}

export const sshConfigCases = inEachRelease(
  'ssh_config: Host blocks, jump hosts, agents, proxies and accounts',
  'full',
  reachByEachForm,
);
