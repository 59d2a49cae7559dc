// Faults that need a kernel of the node's own. db2 is a machine; db1 stays a container, which costs no emulation.
import { writeFile } from 'node:fs/promises';
import { readPair } from '../endings/ending.ts';
import { waitForPrimary } from '../endings/until.ts';
import { shell, sql } from '../endings/words.ts';
import { expectBootstrap, type Stage } from '../scenarios/stage.ts';
import { untilMoreRows } from '../scenarios/survived.ts';
import { turnOffThrottling } from '../scenarios/throttling.ts';
import { expect } from '../scenarios/waiting.ts';
import { groupsOf } from '../testbed/cgroups.ts';
import { convertToMachine, installKernel } from '../testbed/machine/conversion.ts';
import {
  beginSaved,
  expectFencings,
  extendVipTimeouts,
  makePrimary,
  skipPcsdAtBoot,
  startPcsd,
  waitUntilAllStream,
  withEmulation,
  type Fault,
  type Setting,
} from './emulation.ts';
import { expectReboot, patience } from './waits.ts';

const [container, machine] = ['db1', 'db2'];

export const mixedRegion: Setting = {
  adapt: (stage) => withEmulation(stage, 'mixed'),
  begin: (stage) =>
    beginSaved(stage, async () => {
      await stage.testbed.load('bare');
      await installKernel(stage.testbed.layout, machine);
      await expectBootstrap(stage, 0);
      await extendVipTimeouts(stage);
      await turnOffThrottling(stage.testbed, container);
      await skipPcsdAtBoot(stage, machine);
      await convertToMachine(stage.testbed.layout, machine);
    }),
};

async function runPanicDrill(stage: Stage): Promise<void> {
  const argv = [stage.cfha, 'verify', stage.region.path, '--only', 'panic', '--yes'];
  await startPcsd(stage, machine);
  await expectFencings(stage, 1, async () => stage.say(await stage.must('admin', argv)));
}

/** Also proves that the cut loses what the kernel has not flushed. */
async function cutPower(stage: Stage, nodes: readonly string[]): Promise<void> {
  await expectReboot(stage, machine, async () => {
    await shell(stage, machine, 'rm -f /root/unflushed; sync /root; echo written >/root/unflushed');
    await Promise.all(nodes.map((node) => stage.testbed.power('off', node)));
    // A peer that still runs fences the machine, and so switches it on.
    if (nodes.includes(container)) await Promise.all(nodes.map((node) => stage.testbed.power('on', node)));
  });
  expect((await stage.on(machine, ['test', '-s', '/root/unflushed'])).code === 1, 'an unflushed file has survived');
}

async function cutPowerAfterClone(stage: Stage): Promise<void> {
  await stage.must(container, ['cfha', 'rejoin', machine, '--clone', '--yes']);
  await cutPower(stage, [machine]);
}

/** The machine has power and a link, but its kernel executes nothing. */
async function hangKernel(stage: Stage): Promise<void> {
  const hang = () => writeFile(`${groupsOf(stage.testbed.layout, machine)[0]}/cgroup.freeze`, '1');
  await expectFencings(stage, 1, () => expectReboot(stage, machine, hang));
}

/** Sets the clock of the primary, which must keep serving without a restart. */
async function shiftClock(stage: Stage, shift: string): Promise<void> {
  const started = await sql(stage, machine, 'select pg_postmaster_start_time()');
  await stage.must(machine, ['date', '--set', shift]);
  // At the client's pace, these rows take longer than two monitors.
  for (let round = 0; round < 4; round++) await untilMoreRows(stage, container, 80);
  expect((await sql(stage, machine, 'select pg_postmaster_start_time()')) === started, 'PostgreSQL was restarted');
}

async function crashWithWrongClock(stage: Stage): Promise<void> {
  await shiftClock(stage, '+1 day');
  await shiftClock(stage, '-25 hours');
  await shell(stage, machine, `kill -KILL "$(head -n 1 ${stage.paths.data}/postmaster.pid)"`);
  await waitForPrimary(stage, container, patience);
  await waitUntilAllStream(stage);
  await makePrimary(stage, machine);
  await stage.must(machine, ['date', '--set', new Date().toISOString()]);
}

/** A primary that systemd stops before Pacemaker does would return with a lock, and need a rewind or a recovery. */
async function reboot(stage: Stage): Promise<void> {
  const boot = (await shell(stage, machine, 'tr -d - </proc/sys/kernel/random/boot_id')).trim();
  await expectFencings(stage, 0, () => expectReboot(stage, machine, () => stage.on(machine, ['systemctl', 'reboot'])));
  expect((await readPair(stage)).primary === container, `${container} was not promoted`);
  const log = await shell(stage, machine, `journalctl --boot ${boot} --unit pacemaker --output cat`);
  expect(
    log.includes('Result of demote operation for postgresql on db2: ok'),
    `no demotion before the reboot:\n${log}`,
  );
  expect(!/Result of .*: (error|not running|Timed Out)/.test(log.slice(log.lastIndexOf('Stopping pacemaker'))), log);
}

export const kernelFaults: readonly Fault[] = [
  { name: 'lost cache: the standby loses power after a clone', primary: container, disrupt: cutPowerAfterClone },
  {
    name: 'clock: the primary goes a day ahead, then an hour behind, crashes, and is promoted again',
    primary: machine,
    disrupt: (stage) => expectFencings(stage, 0, () => crashWithWrongClock(stage)),
  },
  { name: 'lost cache: both nodes lose power', primary: machine, disrupt: (stage) => cutPower(stage, stage.nodes) },
  { name: 'reboot: the primary stops in order, and is not fenced', primary: machine, disrupt: reboot },
  { name: 'panic: the drill of cfha verify', primary: machine, disrupt: runPanicDrill },
  { name: 'hang: the primary’s kernel stops', primary: machine, disrupt: hangKernel },
];
