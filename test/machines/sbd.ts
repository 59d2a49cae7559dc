// Regions that fence by sbd. cfha bootstrap builds them on bare machines. db2 has a watchdog card, and db1 has softdog.
import { truncateSync, writeFileSync } from 'node:fs';
import { readPair } from '../endings/ending.ts';
import { shell } from '../endings/words.ts';
import { expectBootstrap, withRegionFile, type Stage } from '../scenarios/stage.ts';
import { turnOffThrottling } from '../scenarios/throttling.ts';
import { expect } from '../scenarios/waiting.ts';
import type { RegionCase } from '../suite/on-testbed.ts';
import { convertToMachine, installKernel } from '../testbed/machine/conversion.ts';
import {
  buildFaultCase,
  extendPcsTimeout,
  extendVipTimeouts,
  skipPcsdAtBoot,
  waitUntilAllStream,
  withEmulation,
} from './emulation.ts';
import type { Fault, Setting } from './emulation.ts';
import { expectReboot, waitForSuccess } from './waits.ts';

/** Gives the nodes the state of bare machines with a blank shared disk. */
async function loadBareMachines(stage: Stage): Promise<void> {
  const { testbed } = stage;
  writeFileSync(testbed.layout.sharedDisk, '');
  truncateSync(testbed.layout.sharedDisk, 8 * 1024 * 1024);
  if (testbed.status().saves.includes('bare-machines')) return testbed.load('bare-machines');
  await testbed.load('bare');
  for (const node of stage.nodes) {
    await installKernel(testbed.layout, node, ['sbd']);
    await shell(stage, node, `echo ${node === 'db2' ? 'i6300esb' : 'softdog'} >/etc/modules-load.d/watchdog.conf`);
    await extendPcsTimeout(stage, node);
    await convertToMachine(testbed.layout, node);
  }
  await testbed.save('bare-machines');
}

/** The system disk as sbd's disk, and a missing watchdog, are refused. So is any change of sbd in the running cluster. */
async function expectRefusals(stage: Stage): Promise<void> {
  const text = stage.region.text.replace(/sbd: .*/, 'sbd: { disks: [/dev/vda], watchdog: /dev/watchdog9 }');
  const output = await expectBootstrap(withRegionFile(stage, 'wrong.yaml', text), 2);
  for (const code of ['SBD_DISK', 'SBD_WATCHDOG', 'SBD_LATE']) expect(output.includes(code), `no finding ${code}`);
}

/** No state of the region is saved, because a save does not contain the shared disk. */
const sharedDisk: Setting = {
  adapt: (stage) =>
    withEmulation(stage, 'sbd', (text) =>
      text.replace(/^fencing:\n( .*\n)+/m, 'fencing:\n  sbd: { disks: [/dev/vdb], watchdog_timeout: 20 }\n'),
    ),
  begin: async (stage) => {
    await loadBareMachines(stage);
    for (const node of stage.nodes) await waitForSuccess(stage, node, 'systemctl --quiet is-active pcsd');
    await expectBootstrap(stage, 0);
    await extendVipTimeouts(stage);
    await turnOffThrottling(stage.testbed, stage.nodes[0]);
    await expectRefusals(stage);
    await stage.must(stage.nodes[0], ['cfha', 'status']);
    stage.say(await stage.must('admin', [stage.cfha, 'verify', stage.region.path, '--static']));
    for (const node of stage.nodes) await skipPcsdAtBoot(stage, node);
    await waitUntilAllStream(stage);
  },
};

/** Returns a fault after which the primary's machine must reboot, Pacemaker must record its fencing, and another node must be promoted. */
const expectFencedPrimary =
  (disrupt: Fault['disrupt']): Fault['disrupt'] =>
  async (stage, pair) => {
    const { primary, standby } = pair;
    await shell(stage, standby, 'stonith_admin --cleanup --history "*"');
    await expectReboot(stage, primary, () => disrupt(stage, pair));
    await waitForSuccess(
      stage,
      standby,
      `stonith_admin --history ${primary} --verbose --output-as xml | grep -q 'status="success"'`,
    );
    await waitUntilAllStream(stage);
    expect((await readPair(stage)).primary !== primary, `${primary} is still the primary`);
  };

/** The script starts after the command has returned, because the machine will not answer. */
const runOnPrimary = (script: string): Fault['disrupt'] =>
  expectFencedPrimary(async (stage, { primary }) => {
    await stage.must(primary, ['systemd-run', '--quiet', '--on-active=1', 'sh', '-c', script]);
  });

const fenceByCommand = expectFencedPrimary(async (stage, { primary, standby }) => {
  await stage.must(standby, ['stonith_admin', '--reboot', primary]);
});

const diskFaults: readonly Fault[] = [
  {
    name: 'sbd: the primary’s sbd hangs, and softdog resets the machine',
    primary: 'db1',
    disrupt: runOnPrimary('pkill -STOP -x sbd'),
  },
  {
    name: 'sbd: the primary’s kernel panics, and the watchdog card resets the machine',
    primary: 'db2',
    disrupt: runOnPrimary('echo c >/proc/sysrq-trigger'),
  },
  { name: 'sbd: the standby fences the primary through the shared disk', disrupt: fenceByCommand },
];

export const sbdCases: readonly RegionCase[] = diskFaults.map((fault) => buildFaultCase(sharedDisk, fault));
