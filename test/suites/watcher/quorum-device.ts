// Two nodes with a quorum device: its vote decides a split, so no fencing waits.
import { offered } from '../../harness/region/kinds/bare-servers.ts';
import { prepareQuorumHost, splitOffThirdMachine, withQuorumDevice } from '../../harness/region/kinds/quorum-device.ts';
import { expectBootstrap, untilHealthy, type Stage } from '../../harness/region/stage.ts';
import { expectKept, survive } from '../../harness/region/survived.ts';
import { waitForPower, waitForPrimary } from '../../harness/region/until.ts';
import { shell } from '../../harness/region/words.ts';
import { addressOf } from '../../harness/testbed/layout.ts';
import { expect, waitUntil } from '../../harness/waiting.ts';

export const listVictims = ({ testbed }: Stage, since: string) =>
  testbed
    .fenceLog()
    .flatMap(({ at, operation, node }) => (at > since && operation === 'PowerOffVM_Task' ? [node] : []));

/** Both nodes reach the device. Without a heuristic it would vote for the first node, which is the standby here. */
async function split(stage: Stage): Promise<void> {
  const [standby, primary] = stage.nodes;
  await shell(stage, standby, `cfha switchover --to ${primary} --yes`);
  await untilHealthy(stage, 120);
  const since = new Date().toISOString();
  const route = (verb: string) => shell(stage, primary, `ip route ${verb} blackhole ${addressOf(standby)}`);
  await route('add');
  await waitUntil('a node is fenced', () => Promise.resolve(listVictims(stage, since).length > 0), 120);
  await route('del');
  await waitForPower(stage);
  await untilHealthy(stage, 240);
  await waitForPrimary(stage, primary);
  expect(listVictims(stage, since).join() === standby, `fenced were ${listVictims(stage, since).join(', ')}`);
}

/**
 * `fencing.delay` is as long as the wait for the failover, so only a fencing without it passes, on a slow machine too.
 */
async function cutOffPrimary(stage: Stage): Promise<void> {
  const since = new Date().toISOString();
  const survived = await survive(stage, (node) => stage.testbed.net('cut', node));
  expectKept(survived);
  await stage.testbed.net('heal', survived.before);
  expect(listVictims(stage, since).join() === survived.before, `fenced were ${listVictims(stage, since).join(', ')}`);
}

/** The device is added to a running region. */
export async function cutBesideQuorumDevice(bare: Stage): Promise<void> {
  const text = bare.region.text.replace('\nfencing:\n', '$&  delay: 120\n');
  const machines = splitOffThirdMachine({ ...bare, region: { ...bare.region, text } });
  for (const node of bare.nodes) await offered(bare, node, ['corosync-qdevice', 'corosync-qnetd']);
  await Promise.all([prepareQuorumHost(bare, machines.third), expectBootstrap(machines.pair, 0)]);
  const { pair } = withQuorumDevice(machines);
  await expectBootstrap(pair, 0);
  await untilHealthy(pair, 60);
  await split(pair);
  await cutOffPrimary(pair);
}
