// Fence devices from Debian's packages, at the addresses of the manual: OpenIPMI's boards, Net-SNMP's agent as two
// strips, and virsh.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Stage } from '../../../harness/region/stage.ts';
import { shell } from '../../../harness/region/words.ts';
import { offerPackages } from '../../../harness/testbed/disks/packages.ts';
import { nodeNumber } from '../../../harness/testbed/layout.ts';
import { deviceHost, servers } from './rack.ts';

export const devicePassword = 'rack-password';

const wire = '/srv/rack/switch';

const formatFile = (path: string, text: string): string => `cat >${path} <<'END'\n${text}\nEND`;

/** Without a GUID, the board refuses the protocol lanplus. */
function formatBoard(node: string): string {
  const number = nodeNumber(node);
  const settings = `name "${node}"
set_working_mc 0x20
startlan 1
  addr 10.1.1.${number} 623
  priv_limit admin
  allowed_auths_admin md5
  guid ${String(number).repeat(32)}
endlan
chassis_control "${wire} board ${node}"
user 2 true "cfha" "${devicePassword}" admin 20 md5`;
  return `${formatFile(`${node}.conf`, settings)}
${formatFile(`${node}.emu`, 'mc_setbmc 0x20\nmc_add 0x20 0 no-device-sdrs 1 1 0 0x80 1 1\nmc_enable 0x20')}
systemd-run --quiet --same-dir --unit=board-${node} ipmi_sim -n -c ${node}.conf -f ${node}.emu -s /var/tmp`;
}

function formatStrip(name: string, address: string): string {
  const settings = `agentAddress udp:${address}:161
createUser cfha SHA ${devicePassword}
rwuser cfha auth
pass_persist .1.3.6.1.4.1.318.1.1.4.4.2.1 ${wire} strip ${name}`;
  return `${formatFile(`${name}.conf`, settings)}
systemd-run --quiet --unit=strip-${name} -E MIBS= -E SNMP_PERSISTENT_DIR=/var/tmp/${name} snmpd -f -I -smux -C -c "$PWD/${name}.conf"`;
}

const formatDeviceHost = (): string => `cd /srv/rack
systemctl mask --quiet snmpd openipmi
apt-get -qq update; DEBIAN_FRONTEND=noninteractive apt-get -qq -y --no-install-recommends install openipmi snmpd libvirt-clients >/dev/null
for n in 1 2 3 4 5 6; do ip address add 10.1.1.$n/24 dev eth0; done
${formatFile(wire, readFileSync(join(import.meta.dirname, 'switch.sh'), 'utf8'))}
${formatFile('/usr/local/bin/virsh', `#!/bin/sh\nexec ${wire} hypervisor "$@"`)}
chmod +x ${wire} /usr/local/bin/virsh
${[...servers.map(formatBoard), formatStrip('a', '10.1.1.3'), formatStrip('b', '10.1.1.4')].join('\n')}`;

const routeUnit = `[Unit]
After=network-online.target
Before=pacemaker.service
[Service]
Type=oneshot
ExecStart=ip route replace 10.1.1.0/24 dev eth0
[Install]
WantedBy=multi-user.target`;

const formatServer = (
  key: string,
): string => `${formatFile('/etc/systemd/system/management-network.service', routeUnit)}
systemctl enable --quiet --now management-network
printf '%s\\n' '10.1.1.5 kvm1.example.com' '10.1.1.6 kvm2.example.com' >>/etc/hosts
umask 077
${formatFile('/root/.ssh/fencing', key)}`;

/** The servers' apt is only offered the programs that the agents call, because cfha must install them. */
export async function installDevices(stage: Stage): Promise<void> {
  const { layout } = stage.testbed;
  await offerPackages(layout, deviceHost, { suite: 'bookworm', names: ['openipmi', 'snmpd', 'libvirt-clients'] });
  await shell(stage, deviceHost, formatDeviceHost());
  for (const node of servers) {
    await offerPackages(layout, node, { suite: 'bookworm', names: ['ipmitool', 'snmp'] });
    await shell(stage, node, formatServer(readFileSync(layout.key, 'utf8')));
  }
}

export async function renameBoardAccount(stage: Stage, name: string): Promise<void> {
  const files = servers.map((node) => `/srv/rack/${node}.conf`).join(' ');
  await shell(stage, deviceHost, `sed -i 's/"cfha"/"${name}"/' ${files}; systemctl restart 'board-*'`);
}
