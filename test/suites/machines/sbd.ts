// Regions that fence by sbd. cfha bootstrap adds sbd to a stopped region. db2 has a watchdog card, and db1 has softdog.
import { readPair } from '../../harness/endings/ending.ts';
import {
  buildFaultCase,
  extendPcsTimeout,
  bootstrapForEmulation,
  loadOrSave,
  preferPacemaker,
  skipPcsdAtBoot,
  waitUntilAllStream,
  withEmulation,
} from '../../harness/machines/emulation.ts';
import type { Fault, Setting } from '../../harness/machines/emulation.ts';
import { expectReboot, runLater, waitForSuccess } from '../../harness/machines/waits.ts';
import { expectBootstrap, stageOn, withRegionFile, type Stage } from '../../harness/region/stage.ts';
import { pcs, shell } from '../../harness/region/words.ts';
import type { RegionCase } from '../../harness/suite/on-testbed.ts';
import { convertToMachine, createSharedDisk, installKernel } from '../../harness/testbed/machine/conversion.ts';
import { expect } from '../../harness/waiting.ts';

/**
 * Builds a region on containers, takes its fence device away, and stops the cluster. Leaves two machines that are off.
 */
async function buildStoppedRegion(stage: Stage): Promise<void> {
  const { testbed, nodes } = stage;
  await testbed.load('bare');
  for (const node of nodes) {
    await installKernel(testbed.layout, node, ['sbd']);
    await shell(stage, node, `echo ${node === 'db2' ? 'i6300esb' : 'softdog'} >/etc/modules-load.d/watchdog.conf`);
    await extendPcsTimeout(stage, node);
  }
  await bootstrapForEmulation(withEmulation(stageOn(testbed, stage.say, { mode: 'sync' }), 'before-sbd'));
  await pcs(stage, nodes[0], 'stonith', 'delete', 'fencing');
  await pcs(stage, nodes[0], 'cluster', 'stop', '--all');
  await pcs(stage, nodes[0], 'cluster', 'disable', '--all');
  for (const node of nodes) await preferPacemaker(stage, node);
  await Promise.all(nodes.map((node) => convertToMachine(testbed.layout, node)));
}

/**
 * The system disk as sbd's disk, and a missing watchdog, are refused. So is any change of sbd in the running cluster.
 */
async function expectRefusals(stage: Stage): Promise<void> {
  const text = stage.region.text.replace(/sbd: .*/, 'sbd: { disks: [/dev/vda], watchdog: /dev/watchdog9 }');
  const output = await expectBootstrap(withRegionFile(stage, 'wrong.yaml', text), 2);
  for (const code of ['SBD_DISK', 'SBD_WATCHDOG', 'SBD_LATE']) expect(output.includes(code), `no finding ${code}`);
}

/** Matches the end of a run in which a command, the wait for a goal, or the login by ssh has timed out. */
const timeoutReport = /(COMMAND_FAILED|UNREACHABLE):.*(timeout|timed out)|NOT_REACHED:/s;

/**
 * Runs bootstrap again after a timeout, which is common on these machines. Each run continues where the last one has
 * stopped.
 */
async function repeatBootstrap(stage: Stage, runs: number): Promise<void> {
  const { code, stdout, stderr } = await stage.bootstrap();
  stage.say(stdout + stderr);
  if (code !== 0 && runs > 1 && timeoutReport.test(stdout + stderr)) return repeatBootstrap(stage, runs - 1);
  expect(code === 0, `bootstrap: exit code ${code}`);
}

async function moveToSbd(stage: Stage): Promise<void> {
  for (const node of stage.nodes) await waitForSuccess(stage, node, 'systemctl --quiet is-active pcsd');
  await repeatBootstrap(stage, 3);
  await expectRefusals(stage);
  stage.say(await stage.must('admin', [stage.cfha, 'verify', stage.region.path, '--static']));
  for (const node of stage.nodes) await skipPcsdAtBoot(stage, node);
}

/** The shared disk is not part of a save, and stays as the last test has left it. */
const sharedDisk: Setting = {
  adapt: (stage) =>
    withEmulation(stage, 'sbd', (text) =>
      text.replace(/^fencing:\n( .*\n)+/m, 'fencing:\n  sbd: { disks: [/dev/vdb], watchdog_timeout: 20 }\n'),
    ),
  begin: (stage) =>
    loadOrSave(stage, async () => {
      await buildStoppedRegion(stage);
      createSharedDisk(stage.testbed.layout, 8);
      await Promise.all(stage.nodes.map((node) => stage.testbed.power('on', node)));
      await moveToSbd(stage);
    }),
};

/**
 * Returns a fault after which the primary's machine must reboot, Pacemaker must record its fencing, and another node
 * must be promoted.
 */
export const expectFencedPrimary =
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

export const runOnPrimary = (script: string): Fault['disrupt'] =>
  expectFencedPrimary((stage, { primary }) => runLater(stage, primary, script));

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
