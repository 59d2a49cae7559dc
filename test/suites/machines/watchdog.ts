// Three nodes with a watchdog level, behind a fence device or alone. The primary is a machine with a watchdog card; the
// standbys are containers with stand-ins.
import { readFileSync } from 'node:fs';
import {
  bootstrapForEmulation,
  buildFaultCase,
  expectFencings,
  preferPacemaker,
  skipPcsdAtBoot,
  withEmulation,
  type Fault,
  type Setting,
} from '../../harness/machines/emulation.ts';
import { waitForSuccess } from '../../harness/machines/waits.ts';
import { offered } from '../../harness/region/kinds/bare-servers.ts';
import type { Stage } from '../../harness/region/stage.ts';
import { pcs, shell } from '../../harness/region/words.ts';
import type { RegionCase } from '../../harness/suite/on-testbed.ts';
import { nodeFiles, switchAddress } from '../../harness/testbed/layout.ts';
import { convertToMachine, installKernel } from '../../harness/testbed/machine/conversion.ts';
import { attachWatchdog, detachWatchdog } from '../../harness/testbed/watchdog/watchdog.ts';
import { expect } from '../../harness/waiting.ts';
import { expectFencedPrimary, runOnPrimary } from './sbd.ts';

const machine = 'db2';

const adapt = (stage: Stage): Stage =>
  withEmulation(stage, 'watchdog', (text) =>
    text.replace('fencing:\n', 'packages: install\n$&  watchdog: {}\n').replace('postgres:\n', '$&  version: 15\n'),
  );

async function begin(stage: Stage): Promise<void> {
  const { testbed } = stage;
  await testbed.load('bare');
  await installKernel(testbed.layout, machine, []);
  for (const node of stage.nodes) {
    await attachWatchdog(testbed, node);
    await offered(stage, node, ['sbd']);
  }
  await bootstrapForEmulation(stage);
  await pcs(stage, machine, 'cluster', 'stop');
  await shell(stage, machine, 'echo i6300esb >/etc/modules-load.d/watchdog.conf');
  await preferPacemaker(stage, machine);
  await skipPcsdAtBoot(stage, machine);
  detachWatchdog(testbed, machine);
  await convertToMachine(testbed.layout, machine);
  await testbed.power('on', machine);
}

const panic = runOnPrimary('systemd-detect-virt --container || echo c >/proc/sysrq-trigger');

const disrupt: Fault['disrupt'] = async (stage, pair) => {
  const route = (verb: string) =>
    Promise.all(
      stage.nodes
        .filter((node) => node !== machine)
        .map((node) => shell(stage, node, `ip route ${verb} unreachable ${switchAddress}`)),
    );
  await route('add');
  await expectFencings(stage, 0, () => panic(stage, pair));
  await route('delete');
  await pcs(stage, pair.standby, 'stonith', 'cleanup', 'fencing');
};

const withoutDevice: Setting = {
  adapt: (stage) =>
    withEmulation(stage, 'watchdog-alone', (text) =>
      text
        .replace(/^fencing:\n( .*\n)+/m, 'packages: install\nfencing:\n  watchdog: {}\n')
        .replace('postgres:\n', '$&  version: 15\n'),
    ),
  begin,
};

const waitForPromotion = (stage: Stage, standby: string): Promise<void> =>
  waitForSuccess(stage, standby, `crm_mon -1 | grep -E 'Promoted: \\[ db[13] \\]'`);

const losePower = expectFencedPrimary(async (stage, { standby }) => {
  await stage.testbed.power('off', machine);
  await waitForPromotion(stage, standby);
  await stage.testbed.power('on', machine);
});

const cutOff = expectFencedPrimary(async (stage, { standby }) => {
  const readConsole = (): string => readFileSync(nodeFiles(stage.testbed.layout, machine).console, 'utf8');
  const { length } = readConsole();
  await stage.testbed.net('cut', machine);
  await waitForPromotion(stage, standby);
  const printed = readConsole().slice(length);
  expect(/Resetting|Restarting system|Linux version/.test(printed), `a promotion before the reset:\n${printed}`);
  await stage.testbed.net('heal', machine);
});

const cases = [
  [{ adapt, begin }, 'watchdog level: the primary’s kernel panics while the fence device is unreachable', disrupt],
  [withoutDevice, 'watchdog alone: the primary loses its power', losePower],
  [withoutDevice, 'watchdog alone: the primary’s kernel hangs after a panic', panic],
  [withoutDevice, 'watchdog alone: the primary is cut off, and resets before the promotion', cutOff],
] as const;

export const watchdogCases: readonly RegionCase[] = cases.map(([setting, name, fault]) => ({
  ...buildFaultCase(setting, { name, primary: machine, disrupt: fault }),
  level: fault === cutOff ? 'release' : 'full',
  nodes: 3,
}));
