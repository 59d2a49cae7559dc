// Gives a container a stand-in watchdog for the real sbd. See docs/internals/testbed.md.
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect } from '../../waiting.ts';
import { nodeFiles } from '../layout.ts';
import type { Testbed } from '../testbed.ts';

const folder = '/usr/local/lib/testbed';
const units = '/etc/systemd/system';
const assertion = `ExecStartPre=/bin/sh ${folder}/assert-masked.sh`;

/**
 * sbd and Pacemaker cannot even end their container. So each reset is left to the watchdog, which is the slowest case.
 */
const confinement = `${assertion}\nCapabilityBoundingSet=~CAP_SYS_BOOT`;

const unitFiles = {
  'testbed-watchdog.service': `[Service]
Type=forking
Nice=-15
${assertion}
ExecStart=/usr/bin/python3 ${folder}/stand-in.py
[Install]
WantedBy=multi-user.target`,
  // -T: a terminal has no ioctl for the timeout. -R: no real-time priority, for which sbd would leave its control
  // group.
  'sbd.service.d/testbed.conf': `[Unit]
Requires=testbed-watchdog.service
After=testbed-watchdog.service
[Service]
${confinement}
Nice=-15
ExecStart=
ExecStart=/usr/sbin/sbd $SBD_OPTS -T -R -p /run/sbd.pid watch`,
  'pacemaker.service.d/testbed.conf': `[Service]\n${confinement}`,
};

/**
 * Call this before sbd is installed. Throws if the node could reach the machine's sysrq or watchdog; each start of sbd
 * checks that again.
 */
export async function attachWatchdog(testbed: Testbed, node: string): Promise<void> {
  const put = (path: string, text: string): void => {
    const file = join(nodeFiles(testbed.layout, node).root, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
  };
  for (const name of ['assert-masked.sh', 'stand-in.py'])
    put(`${folder}/${name}`, readFileSync(join(import.meta.dirname, name), 'utf8'));
  for (const [name, text] of Object.entries(unitFiles)) put(`${units}/${name}`, `${text}\n`);
  const script = `sh ${folder}/assert-masked.sh; systemctl enable --now testbed-watchdog`;
  const { code, stderr } = await testbed.exec(node, ['sh', '-euc', script]);
  expect(code === 0, `${node} gets no watchdog: ${stderr}`);
}

/**
 * Removes the stand-in from the next boot of a node that becomes a machine, and so gets its own kernel and watchdog
 * card.
 */
export function detachWatchdog({ layout }: Testbed, node: string): void {
  for (const name of Object.keys(unitFiles)) rmSync(join(nodeFiles(layout, node).root, units, name));
}

export function countWatchdogResets({ layout }: Testbed, node: string): number {
  const log = join(nodeFiles(layout, node).root, 'var/log/watchdog-resets');
  return existsSync(log) ? readFileSync(log, 'utf8').split('\n').length - 1 : 0;
}
