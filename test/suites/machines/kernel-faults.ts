// Faults that need a kernel of the node's own. db2 is a machine that enforces SELinux; db1 stays a container, which
// costs no emulation.
import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { readPair } from '../../harness/endings/ending.ts';
import {
  bootstrapForEmulation,
  loadOrSave,
  expectFencings,
  makePrimary,
  preferPacemaker,
  skipPcsdAtBoot,
  startPcsd,
  waitUntilAllStream,
  withEmulation,
  type Fault,
  type Setting,
} from '../../harness/machines/emulation.ts';
import { adaptPolicy, expectNoDenials, selinuxPackages } from '../../harness/machines/selinux.ts';
import { expectReboot, patience, runLater } from '../../harness/machines/waits.ts';
import { expectBootstrap, type Stage } from '../../harness/region/stage.ts';
import { untilMoreRows } from '../../harness/region/survived.ts';
import { waitForPrimary } from '../../harness/region/until.ts';
import { killPostmaster, shell, sql } from '../../harness/region/words.ts';
import { groupsOf } from '../../harness/testbed/host/cgroups.ts';
import { nodeFiles } from '../../harness/testbed/layout.ts';
import { sendToMonitor } from '../../harness/testbed/machine/access.ts';
import { convertToMachine, installKernel } from '../../harness/testbed/machine/conversion.ts';
import { expect, waitUntil } from '../../harness/waiting.ts';

const [container, machine] = ['db1', 'db2'];

// kdump stays off until a test loads the crash kernel. A crash kernel without SELinux would leave unlabelled files.
// That kernel writes no journal to the disk, so the count of denials covers only the boots with a cluster.
const configureKdump = `systemctl --quiet disable kdump-tools
cat >>/etc/default/kdump-tools <<CONF
KDUMP_KERNEL=/machine/kernel
KDUMP_INITRD=/machine/initrd
KDUMP_CMDLINE="root=/dev/vda rw console=ttyS0 no_timer_check security=selinux systemd.mask=systemd-journal-flush.service"
CONF`;

export const mixedRegion: Setting = {
  adapt: (stage) => withEmulation(stage, 'mixed', (text) => text.replace('accept: [', '$&SELINUX_DIFFERS, ')),
  begin: (stage) =>
    loadOrSave(stage, async () => {
      await stage.testbed.load('bare');
      await installKernel(stage.testbed.layout, machine, [...selinuxPackages, 'kdump-tools']);
      await adaptPolicy(stage, machine);
      await shell(stage, machine, configureKdump);
      await bootstrapForEmulation(stage);
      await preferPacemaker(stage, machine);
      await skipPcsdAtBoot(stage, machine);
      await convertToMachine(stage.testbed.layout, machine);
    }),
  check: (stage) => expectNoDenials(stage, machine),
};

async function runPanicDrill(stage: Stage): Promise<void> {
  const argv = [stage.cfha, 'verify', stage.region.path, '--only', 'panic', '--yes'];
  await startPcsd(stage, machine);
  await expectFencings(stage, 1, async () => stage.say(await stage.must('admin', argv)));
}

/** Runs a script after which the kernel must print `text` on the console, and the peer must fence the machine. */
async function expectFencedPanic(stage: Stage, script: string, text: string): Promise<void> {
  const { console } = nodeFiles(stage.testbed.layout, machine);
  const isPrinted = () => Promise.resolve(readFileSync(console, 'utf8').includes(text));
  const panic = async () => {
    await runLater(stage, machine, script);
    await waitUntil(`the console has "${text}"`, isPrinted, 120);
  };
  await expectFencings(stage, 1, () => expectReboot(stage, machine, panic));
}

/** The crash kernel keeps the machine on, but runs no Corosync. Fencing must not wait for the dump. */
async function panicWithKdump(stage: Stage): Promise<void> {
  await stage.must(machine, ['kdump-config', 'load']);
  await expectFencedPanic(stage, 'echo c >/proc/sysrq-trigger', ' elfcorehdr=');
}

/**
 * The watchdog card sends the NMI. The kernel's own NMI watchdog needs performance counters, which qemu does not
 * emulate.
 */
async function panicByNmi(stage: Stage): Promise<void> {
  await sendToMonitor(stage.testbed.layout, machine, 'watchdog_action inject-nmi');
  await shell(stage, machine, 'modprobe i6300esb heartbeat=2; sysctl -q kernel.unknown_nmi_panic=1');
  await expectFencedPanic(stage, 'echo >/dev/watchdog', 'NMI: Not continuing');
}

/** A confined PostgreSQL must be able to read the file that bootstrap writes. */
async function correctDrift(stage: Stage): Promise<void> {
  const file = `${stage.paths.data}/cfha.conf`;
  await startPcsd(stage, machine);
  await shell(stage, machine, `echo 'work_mem = 7MB' >>${file}`);
  await sql(stage, machine, 'select pg_reload_conf()');
  await expectFencings(stage, 0, () => expectBootstrap(stage, 0));
  expect((await sql(stage, machine, 'show work_mem')).trim() !== '7MB', `PostgreSQL has not read ${file} again`);
}

/**
 * logrotate does not create Corosync's log, so the file exists only if Corosync has opened it again. systemd-run
 * confines logrotate.
 */
async function rotateLogs(stage: Stage): Promise<void> {
  await stage.must(machine, ['systemd-run', '--wait', '/usr/sbin/logrotate', '--force', '/etc/logrotate.conf']);
  await stage.must(machine, ['test', '-e', '/var/log/corosync/corosync.log']);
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
  await stage.must(container, ['cfha', 'rejoin', machine, '--clone', '--accept-loss', '--yes']);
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
  await killPostmaster(stage, machine);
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
  expect(/Result of demote operation for postgresql on db2: ok/i.test(log), `no demotion before the reboot:\n${log}`);
  expect(!/Result of .*: (error|not running|Timed Out)/i.test(log.slice(log.lastIndexOf('Stopping pacemaker'))), log);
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
  { name: 'SELinux: bootstrap corrects drift on the enforcing node', disrupt: correctDrift },
  { name: 'SELinux: Corosync opens a new log after a rotation', disrupt: rotateLogs },
  { name: 'panic: the drill of cfha verify', primary: machine, disrupt: runPanicDrill },
  { name: 'panic: kdump is on', primary: machine, disrupt: panicWithKdump },
  { name: 'panic: a watchdog sends an NMI', primary: machine, disrupt: panicByNmi },
  { name: 'hang: the primary’s kernel stops', primary: machine, disrupt: hangKernel },
];
