// Endings of synchronous mode: no acknowledged row may be lost, and both nodes must stream again by themselves.
import type { Ending, Pair } from '../../harness/endings/ending.ts';
import type { Stage } from '../../harness/region/stage.ts';
import { untilMoreRows } from '../../harness/region/survived.ts';
import { waitForPower, waitForPrimary } from '../../harness/region/until.ts';
import { killPostmaster } from '../../harness/region/words.ts';
import { sleep } from '../../harness/testbed/processes.ts';
import { expect, waitUntil } from '../../harness/waiting.ts';
import { partition } from './apart.ts';

const vcenter = '10.77.0.1';

async function attribute(stage: Stage, node: string, name: string): Promise<string> {
  const { stdout } = await stage.on(node, ['crm_mon', '-A', '-1'], { timeoutMs: 10_000 }).catch(() => ({ stdout: '' }));
  return new RegExp(`${name}\\s*:\\s*(.*\\S)`).exec(stdout)?.[1] ?? '';
}

/** Returns the attribute in which the primary records for which standby commits wait. */
async function waitForWaitingCommits(stage: Stage, { primary, standby }: Pair): Promise<string> {
  return waitUntil(
    `commits on ${primary} wait for ${standby}`,
    async () => {
      const says = await attribute(stage, primary, 'postgresql-waits-for');
      return says.startsWith(`${standby} since `) ? says : undefined;
    },
    60,
  );
}

async function setFenceDeviceReachable(stage: Stage, may: boolean): Promise<void> {
  for (const node of stage.nodes)
    await stage.must(node, ['ip', 'route', may ? 'del' : 'add', 'unreachable', `${vcenter}/32`]);
}

/** Does nothing if fencing has already switched the node off. */
async function cutPower(stage: Stage, node: string): Promise<void> {
  if (stage.testbed.isOn(node)) await stage.testbed.power('off', node);
}

async function powerOn(stage: Stage, order: readonly string[]): Promise<void> {
  for (const node of order) if (!stage.testbed.isOn(node)) await stage.testbed.power('on', node);
}

/** A standby that has just returned streams for some seconds before it is synchronous, and may take over. */
export function onceSynchronous(ending: Ending): Ending {
  const disrupt: Ending['disrupt'] = async (stage, pair) => {
    const isSynchronous = async (): Promise<boolean> =>
      (await stage.look())?.attributes[pair.standby]?.['postgresql-status'] === 'HS:sync';
    if (!(await isSynchronous())) stage.say(`${pair.standby} is not synchronous yet`);
    await waitUntil(`${pair.standby} is synchronous`, isSynchronous, 60);
    await ending.disrupt(stage, pair);
  };
  return { ...ending, disrupt };
}

export const drills: readonly Ending[] = [
  {
    name: 'cfha switchover',
    level: 'default',
    disrupt: async (stage, { standby }) => {
      await stage.must(standby, ['cfha', 'switchover', '--yes']);
      await waitForPrimary(stage, standby);
    },
  },
  {
    name: 'network cut, the standby is fenced',
    level: 'default',
    seconds: 180,
    disrupt: async (stage, { primary, standby }) => {
      await stage.testbed.net('cut', standby);
      await waitUntil(`${standby} is fenced`, () => Promise.resolve(!stage.testbed.isOn(standby)), 60);
      await stage.testbed.net('heal', standby);
      await untilMoreRows(stage, primary, 50);
      await waitForPower(stage);
    },
  },
  {
    name: 'network cut, the primary is fenced',
    level: 'default',
    seconds: 180,
    disrupt: async (stage, { primary, standby }) => {
      await stage.testbed.net('cut', primary);
      await waitUntil(`${primary} is fenced`, () => Promise.resolve(!stage.testbed.isOn(primary)), 60);
      await stage.testbed.net('heal', primary);
      await waitForPrimary(stage, standby);
      await waitForPower(stage);
    },
  },
  {
    name: 'network cut and healed before a node is fenced',
    level: 'full',
    seconds: 180,
    disrupt: async (stage, { standby }) => {
      const countFencings = () => stage.testbed.fenceLog().filter((one) => one.operation === 'PowerOffVM_Task').length;
      const before = countFencings();
      await stage.testbed.net('cut', standby);
      await stage.testbed.net('heal', standby);
      // Corosync's timeouts and the fencing delay have passed by then.
      await sleep(20_000);
      expect(countFencings() === before, 'a node was fenced');
    },
  },
  {
    name: 'network cut, and the fence device is unreachable',
    level: 'release',
    seconds: 240,
    disrupt: async (stage, pair) => {
      await setFenceDeviceReachable(stage, false);
      await stage.testbed.net('cut', pair.standby);
      const says = await waitForWaitingCommits(stage, pair);
      expect(says.includes('lost and not fenced'), `the attribute is: ${says}`);
      await setFenceDeviceReachable(stage, true);
      await untilMoreRows(stage, pair.primary, 50);
      await stage.testbed.net('heal', pair.standby);
      await waitForPower(stage);
    },
  },
  {
    name: 'standby’s PostgreSQL frozen',
    level: 'release',
    seconds: 240,
    disrupt: async (stage, { primary, standby }) => {
      await stage.must(standby, ['pkill', '-STOP', '-u', 'postgres', 'postgres']);
      await untilMoreRows(stage, primary, 50);
    },
  },
  {
    name: 'standby’s plug pulled',
    level: 'default',
    seconds: 180,
    disrupt: async (stage, { primary, standby }) => {
      await cutPower(stage, standby);
      await untilMoreRows(stage, primary, 50);
      await waitForPower(stage);
    },
  },
  {
    name: 'primary’s plug pulled',
    level: 'default',
    seconds: 180,
    disrupt: async (stage, { primary, standby }) => {
      await cutPower(stage, primary);
      await waitForPrimary(stage, standby);
      await waitForPower(stage);
    },
  },
  {
    name: 'primary’s plug pulled while the standby catches up',
    level: 'release',
    seconds: 180,
    disrupt: async (stage, { primary, standby }) => {
      await cutPower(stage, standby);
      await untilMoreRows(stage, primary, 50);
      await waitForPower(stage);
      // Fencing may switch the standby off once more after it has power again.
      const streams = (): Promise<boolean> =>
        stage.on(standby, ['pgrep', '-f', 'postgres: .*walreceiver']).then(
          ({ code }) => code === 0,
          () => false,
        );
      await waitUntil(`${standby} streams again`, streams, 120);
      await cutPower(stage, primary);
      await waitForPower(stage);
    },
  },
  ...[true, false].map((standbyFirst): Ending => ({
    name: `both plugs pulled, the ${standbyFirst ? 'standby' : 'primary'} returns first`,
    level: standbyFirst ? 'default' : 'full',
    seconds: 240,
    disrupt: async (stage, { primary, standby }) => {
      await cutPower(stage, primary);
      await cutPower(stage, standby);
      await powerOn(stage, standbyFirst ? [standby, primary] : [primary, standby]);
      await waitForPower(stage);
    },
  })),
  {
    name: 'primary’s postmaster killed',
    level: 'default',
    seconds: 180,
    disrupt: async (stage, { primary, standby }) => {
      await killPostmaster(stage, primary);
      await waitForPrimary(stage, standby);
    },
  },
  {
    name: 'standby’s postmaster killed',
    level: 'default',
    seconds: 180,
    disrupt: async (stage, { primary, standby }) => {
      await killPostmaster(stage, standby);
      await untilMoreRows(stage, primary, 50);
    },
  },
  partition,
];
