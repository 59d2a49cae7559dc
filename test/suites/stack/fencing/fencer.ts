// Compares cfha's call of a fence agent with that of Pacemaker's fencer. The fencer runs alone, and the agent only
// records its input.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { formatCommandLine } from '../../../../lib/host/processes/shell.ts';
import type { Values } from '../../../../lib/pacemaker/cib/element.ts';
import { formatAgentCommand } from '../../../../lib/pacemaker/fencing/agent-call.ts';
import { findMachine } from '../../../../lib/pacemaker/fencing/device.ts';
import { formatHostMap } from '../../../../lib/pacemaker/fencing/host-map.ts';
import { inEachRelease, type Release } from '../../../harness/platforms/in-release.ts';

const recordingAgent = `#!/bin/sh
input=$(cat)
case $input in *action=metadata*) cat /run/metadata ;; *) printf '%s\\n' "$input" >/run/input ;; esac
`;

// Since Pacemaker 3.0, even a fencer that runs alone needs Corosync. Debian's corosync.conf has one node, on the
// loopback interface.
const startFencer = `start() {
  $1 </dev/null >/run/log 2>&1 &
  until $2 >/dev/null 2>&1; do kill -0 $! || { cat /run/log; exit 1; }; sleep 0.1; done
}
printf 'system {\\nsched_rr: no\\nmove_to_root_cgroup: no\\n}\\n' >>/etc/corosync/corosync.conf
start 'corosync -f' corosync-cmapctl
fence_apc -o metadata >/run/metadata
mkdir -p /var/lib/pacemaker/lrm/secrets/device; cd /var/lib/pacemaker/lrm/secrets/device
echo 'a $ecret' >password; printf %s 'a $ecret' | md5sum | cut -d ' ' -f 1 >password.sign
start "$(find /usr/lib*/pacemaker -name pacemaker-fenced | head -n 1) --stand-alone" 'stonith_admin --list-registered'
pacemakerd --version | sed -n 's/^Pacemaker //p'`;

const map = { pcmk_host_map: 'db1:vm1;db2:vm2' };
const options: readonly Values[] = [
  { ...map, username: `DOMAIN\\o'brien, "ops" = $HOME`, pcmk_off_timeout: '90' },
  { pcmk_host_list: 'db2,DB1' },
  { pcmk_host_list: 'db2' },
  { pcmk_host_list: 'db2', pcmk_host_check: 'none' },
  { pcmk_host_list: 'db1', plug: 'own' },
  { ...map, port: 'own' },
  { ...map, plug: 'one', port: 'other' },
  { ...map, port: 'one', plug: 'other' },
  { ...map, port: 'own', pcmk_host_argument: 'plug' },
  { ...map, plug: 'own', pcmk_host_argument: 'port' },
  { ...map, port: 'dynamic' },
  { ...map, nodename: 'own' },
  { ...map, pcmk_host_argument: 'uuid' },
  { ...map, pcmk_host_argument: 'None' },
  { ...map, pcmk_host_argument: 'none', plug: 'own' },
  { ...map, pcmk_off_action: 'poweroff' },
  { ...map, action: 'reboot' },
  { ...map, action: 'diag' },
  { ...map, password: 'lrm://' },
  { pcmk_host_map: 'db1:1,2 db2:3,4' },
  { pcmk_host_map: formatHostMap({ db1: `DB 1 ("prod"); a:b=c`, db2: 'DB 2' }) },
];

const mapText = fc.string({ unit: fc.constantFrom('DB1=', 'a', 'b', ',', ' ', ';', ':', '\\', '\\ '), maxLength: 6 });
const randomMaps = (await fc.sample(mapText, { seed: 1, numRuns: 60 })).map((text) => ({
  pcmk_host_map: `db1:${text}z`,
}));

/** Returns the options that the agent has got, as it understands them: `port` is `plug`, and the last line counts. */
async function recordInput(release: Release, script: string): Promise<ReadonlyMap<unknown, unknown>> {
  await release.shell(`: >/run/input\n${script}`);
  const input = readFileSync(`${release.root}/run/input`, 'utf8').replaceAll(/^port=/gm, 'plug=');
  return new Map([...input.matchAll(/^(\w+)=(.*)$/gm)].map(([, name, value]) => [name, value]));
}

const fenceByPacemaker = (attributes: Values): string => `
stonith_admin --register device --agent fence_record ${formatCommandLine(Object.entries(attributes).map((pair) => `--option=${pair.join('=')}`))}
if stonith_admin --list db1 | grep -qx ' *device'; then stonith_admin --fence db1; fi
stonith_admin --deregister device`;

async function compareCalls(release: Release, devices: readonly Values[]): Promise<void> {
  writeFileSync(`${release.root}/usr/sbin/fence_record`, recordingAgent, { mode: 0o755 });
  const pacemaker = (await release.shell(startFencer)).trim();
  for (const attributes of devices) {
    const device = { id: 'device', agent: 'stonith:fence_record', attributes, pacemaker };
    const plug = findMachine(device, 'db1');
    const ours = plug === undefined ? '' : formatAgentCommand({ device, action: 'off', node: 'db1', plug }, 60);
    assert.deepEqual(
      { attributes, input: await recordInput(release, ours) },
      { attributes, input: await recordInput(release, fenceByPacemaker(attributes)) },
    );
  }
}

export const fencerCases = [
  ...inEachRelease('fencer: an agent gets the same options from cfha', 'release', (release) =>
    compareCalls(release, options),
  ),
  ...inEachRelease('fencer: cfha finds the same machine in random host maps', 'full', (release) =>
    compareCalls(release, randomMaps),
  ),
];
