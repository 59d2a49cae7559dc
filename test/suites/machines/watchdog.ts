// Three nodes with a watchdog level. The primary is a machine with a watchdog card; the standbys are containers with stand-ins.
import {
  bootstrapForEmulation,
  buildFaultCase,
  expectFencings,
  preferPacemaker,
  skipPcsdAtBoot,
  withEmulation,
  type Fault,
} from '../../harness/machines/emulation.ts';
import { offered } from '../../harness/region/kinds/bare-servers.ts';
import type { Stage } from '../../harness/region/stage.ts';
import { pcs, shell } from '../../harness/region/words.ts';
import type { RegionCase } from '../../harness/suite/on-testbed.ts';
import { switchAddress } from '../../harness/testbed/layout.ts';
import { convertToMachine, installKernel } from '../../harness/testbed/machine/conversion.ts';
import { attachWatchdog, detachWatchdog } from '../../harness/testbed/watchdog/watchdog.ts';
import { runOnPrimary } from './sbd.ts';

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

const name = 'watchdog level: the primary’s kernel panics while the fence device is unreachable';

export const hostLossCase: RegionCase = {
  ...buildFaultCase({ adapt, begin }, { name, primary: machine, disrupt }),
  nodes: 3,
};
