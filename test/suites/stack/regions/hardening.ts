// Gives bare nodes what servers in a data centre have: a long name of the network device, and the usual hardening.
import assert from 'node:assert/strict';
import { shell } from '../../../harness/migration/by-hand.ts';
import type { Stage } from '../../../harness/region/stage.ts';

/** Linux permits 15 characters. */
export const device = 'enp175s0f0.1234';

const machinePrefix = 'DC 1 (prod)';

// The testbed creates the device at each boot, so a unit renames it before anything uses it.
const script = `cat >/usr/local/sbin/harden <<'END'
#!/bin/sh -e
ip link set eth0 down
ip link set eth0 name ${device} up
for folder in /tmp /var/tmp /dev/shm; do
  mountpoint -q $folder || mount --bind $folder $folder
  mount -o remount,bind,noexec,nosuid,nodev $folder
done
END
chmod 755 /usr/local/sbin/harden
cat >/etc/systemd/system/harden.service <<'END'
[Unit]
DefaultDependencies=no
After=local-fs.target
Before=network-pre.target sysinit.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/local/sbin/harden
[Install]
WantedBy=sysinit.target
END
systemctl enable --now harden.service
echo 'session optional pam_umask.so umask=0077' | tee -a /etc/pam.d/common-session >>/etc/pam.d/runuser
echo 'Authorised use only. Permission denied to all others.' >/etc/issue.net
printf '%s\\n' 'Banner /etc/issue.net' 'DisableForwarding yes' 'MaxAuthTries 4' >/etc/ssh/sshd_config.d/hardening.conf
systemctl reload ssh
printf '10.77.0.250 last-line' >>/etc/hosts`;

export async function hardenServers(stage: Stage): Promise<void> {
  await stage.testbed.load('bare');
  await stage.testbed.up({ vmPrefix: machinePrefix });
  for (const node of stage.nodes) {
    await shell(stage, node, script);
    assert.equal(await stage.must('admin', ['ssh', `root@${node}`, 'umask']), '0077\n');
  }
}
