// A second copy of a virtual IP, and a clients' network that fails while Corosync has another link.
import { untilHealthy, withRegionFile, type Stage } from '../../../harness/region/stage.ts';
import { untilMoreRows } from '../../../harness/region/survived.ts';
import { waitForPower } from '../../../harness/region/until.ts';
import { shell, sql } from '../../../harness/region/words.ts';
import { expectNoLoss, whileUndisturbed } from '../../../harness/region/writing.ts';
import type { RegionCase } from '../../../harness/suite/on-testbed.ts';
import { addressOf, ipv6Of, vipAddress } from '../../../harness/testbed/layout.ts';
import { must, sleep } from '../../../harness/testbed/processes.ts';
import { becomesTrue, expect } from '../../../harness/waiting.ts';

type Scene = Readonly<{ stage: Stage; primary: string; standby: string }>;
type Play = (scene: Scene) => Promise<void>;

const vipAddress6 = ipv6Of(vipAddress);
const senders = '/usr/libexec/heartbeat';

async function until(what: string, question: () => Promise<boolean>, seconds: number): Promise<void> {
  expect(await becomesTrue(question, { seconds, everyMs: 1000 }), `not within ${seconds} s: ${what}`);
}

/**
 * A cable between the two nodes, which a power cycle removes. Its other end stays while the former boot has sockets.
 */
async function laySecondCable({ testbed: { layout }, nodes }: Stage): Promise<void> {
  const [first, second] = [layout.netns(nodes[0]), layout.netns(nodes[1])];
  for (const namespace of [first, second])
    await must('ip', ['netns', 'exec', namespace, 'sh', '-c', 'ip link delete eth1 || ! ip link show eth1']);
  await must('ip', ['-n', first, 'link', 'add', 'eth1', 'type', 'veth', 'peer', 'name', 'eth1', 'netns', second]);
  for (const [n, namespace] of [first, second].entries()) {
    await must('ip', ['-n', namespace, 'address', 'add', `10.88.0.1${n + 1}/24`, 'dev', 'eth1']);
    await must('ip', ['-n', namespace, 'link', 'set', 'eth1', 'up']);
  }
}

async function buildRegion(stage: Stage, edit: (text: string) => string): Promise<void> {
  await laySecondCable(stage);
  const text = stage.region.text
    .replaceAll(/address: 10\.77\.0\.(1\d)\b/g, '$&, second_address: 10.88.0.$1')
    .replace('prefix: 24 }', `prefix: 24, more: [{ address: "${vipAddress6}", prefix: 64 }] }`);
  const { code, stdout, stderr } = await withRegionFile(stage, 'two-networks.yaml', edit(text)).bootstrap();
  expect(code === 0, `bootstrap: ${stdout}${stderr}`);
}

const setCarrier = ({ testbed }: Stage, node: string, state: 'up' | 'down') =>
  must('ip', ['-n', testbed.layout.netns('switch'), 'link', 'set', node, state]);

const hasAddress = async (stage: Stage, node: string, address: string): Promise<boolean> =>
  (await shell(stage, node, `ip -o address show dev eth0 to ${address}`)) !== '';

async function untilReplaced({ stage, standby }: Scene): Promise<void> {
  await until(`${standby} has the address`, () => hasAddress(stage, standby, vipAddress), 60);
  expect((await sql(stage, standby, 'select pg_is_in_recovery()')).trim() === 'f', `${standby} is not promoted`);
}

/** The client sends nothing meanwhile, so only an announcement can correct its cache. */
async function doubleAddresses({ stage, primary, standby }: Scene): Promise<void> {
  const addresses = [vipAddress, vipAddress6];
  const leadTo = async (node: string): Promise<boolean> => {
    const link = (await shell(stage, node, "ip -brief link show eth0 | awk '{ print $3 }'")).trim();
    const cache = await shell(stage, 'admin', 'ip neighbour show dev eth0');
    return addresses.every((address) => cache.includes(`${address} lladdr ${link}`));
  };
  const countOn = async (node: string) =>
    (await Promise.all(addresses.map((one) => hasAddress(stage, node, one)))).filter(Boolean).length;
  for (const address of addresses) await stage.on('admin', [`${stage.paths.programs}/pg_isready`, '-h', address]);
  await shell(stage, primary, 'cfha pause --for 10m --why test --yes');
  await shell(
    stage,
    standby,
    `ip address add ${vipAddress}/25 dev eth0; ip address add ${vipAddress}/32 dev lo
    ip address add ${vipAddress6}/128 dev eth0 nodad
    sleep 8; ${senders}/send_ua -c 1 ${vipAddress6} 64 eth0; ${senders}/send_arp -r 2 -p /run/arp.pid eth0 ${vipAddress} auto not_used not_used`,
  );
  expect((await countOn(standby)) === 2, 'a copy was removed during a pause');
  expect(await leadTo(standby), 'the cache of the client is not poisoned');
  await shell(stage, primary, 'cfha resume --yes');
  await until('the copies are gone', async () => (await countOn(standby)) === 0, 40);
  // This fails if the address has left the loopback device, where a load balancer with direct routing needs it.
  await shell(stage, standby, `ip address del ${vipAddress}/32 dev lo`);
  await until('the cache leads to the primary', () => leadTo(primary), 30);
  expect((await countOn(primary)) === 2, 'a true address is gone');
}

async function loseCarrier(scene: Scene): Promise<void> {
  const { stage, primary, standby } = scene;
  await expectNoLoss(stage, 'a lost carrier', async () => {
    await setCarrier(stage, primary, 'down');
    await untilReplaced(scene);
    await untilMoreRows(stage, standby, 50);
    await setCarrier(stage, primary, 'up');
  });
}

/** Without writes, the primary drops its standby soonest. */
async function cutIdlePrimary(scene: Scene): Promise<void> {
  await scene.stage.testbed.net('cut', scene.primary);
  await untilReplaced(scene);
  await scene.stage.testbed.net('heal', scene.primary);
}

/**
 * The address fails at once, as if its monitor had been due. If Pacemaker's demotion comes before the watcher, the node
 * is fenced.
 */
async function takeDeviceDown(scene: Scene): Promise<void> {
  const { stage, primary } = scene;
  await expectNoLoss(stage, 'a device that is down', async () => {
    await shell(
      stage,
      primary,
      `ip link set eth0 down; sleep 2; crm_resource --fail --resource=pgvip --node=${primary}`,
    );
    await untilReplaced(scene);
    await waitForPower(stage);
    await stage.testbed.power('on', primary);
    await shell(
      stage,
      primary,
      `ip link set eth0 up; ip address replace ${ipv6Of(addressOf(primary))}/64 dev eth0 nodad`,
    );
    if ((await stage.on(primary, ['ip', 'link', 'show', 'eth1'])).code !== 0) await laySecondCable(stage);
  });
}

/** The fence device is in the clients' network, so its monitor may have failed during a cut. */
const clearFenceDevice = (stage: Stage, node: string) => shell(stage, node, 'sleep 10; pcs stonith cleanup fencing');

function disturbOthers({ stage, primary, standby }: Scene): Promise<void> {
  return whileUndisturbed(stage, 'a flap, a cut of both, and a cut of the standby', async () => {
    await setCarrier(stage, primary, 'down');
    await sleep(3000).finally(() => setCarrier(stage, primary, 'up'));
    await untilMoreRows(stage, primary, 50);
    await sleep(15_000); // knet is slower to give up a link that has just failed
    for (const node of [standby, primary]) await stage.testbed.net('cut', node);
    await sleep(15_000).finally(() => stage.testbed.net('heal', primary));
    await sleep(15_000).finally(() => stage.testbed.net('heal', standby));
    await clearFenceDevice(stage, standby);
  });
}

async function showWatchers(stage: Stage): Promise<void> {
  const script = 'journalctl -u cfha-watcher --cursor-file=/run/shown | grep -E "network|copy|task" || true';
  for (const node of stage.nodes.filter(stage.testbed.isOn)) stage.say((await shell(stage, node, script)).trimEnd());
}

const inTurn =
  (plays: readonly Play[], edit = (text: string) => text) =>
  async (stage: Stage) => {
    await buildRegion(stage, edit);
    for (const play of plays) {
      const [primary = ''] = (await untilHealthy(stage, 180)).promoted;
      await sleep(6000); // the watchers read the CIB again
      await play({ stage, primary, standby: stage.otherThan(primary) }).finally(() => showWatchers(stage));
      await clearFenceDevice(stage, stage.otherThan(primary));
    }
    await untilHealthy(stage, 180);
  };

const separateReplication = (text: string): string =>
  text
    .replace('replication: { ', '$&vip: { address: 10.88.0.100, prefix: 24 }, ')
    .replace('cluster: { ', '$&migration_threshold: 3, ');

const common = { level: 'full', from: 'bare', ends: 'otherwise' } as const;

export const virtualIpCases: readonly RegionCase[] = [
  {
    ...common,
    name: 'virtual IP: copies are removed, and a primary without a carrier or without packets is replaced',
    play: inTurn([doubleAddresses, loseCarrier, cutIdlePrimary]),
  },
  {
    ...common,
    name: 'virtual IP: an asynchronous primary without packets or without its device is replaced',
    mode: 'async',
    play: inTurn([cutIdlePrimary, takeDeviceDown]),
  },
  {
    ...common,
    name: 'virtual IP: with a network for replication, only a lasting cut of the primary alone moves it',
    play: inTurn([disturbOthers, cutIdlePrimary, takeDeviceDown], separateReplication),
  },
];
