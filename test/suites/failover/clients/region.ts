// Four drivers against one region with three nodes, TLS, a firewall, a further address with IPv6, and an address for
// readers.
import { sqlOn } from '../../../harness/region/several.ts';
import { expectBootstrap, untilHealthy, withRegionFile, type Stage } from '../../../harness/region/stage.ts';
import { shell } from '../../../harness/region/words.ts';
import {
  findLastTold,
  startStockClients,
  untilAllWork,
  watchAddresses,
  type Group,
} from '../../../harness/stock-clients/clients.ts';
import type { RegionCase } from '../../../harness/suite/on-testbed.ts';
import { dataDiskOf } from '../../../harness/testbed/disks/data-disk.ts';
import { ipv6Of, ipv6PrefixLength, vipAddress } from '../../../harness/testbed/layout.ts';
import { sleep } from '../../../harness/testbed/processes.ts';
import { becomesTrue, expect, untilFits, waitUntil } from '../../../harness/waiting.ts';

const [furtherAddress, readersAddress] = [ipv6Of(vipAddress), '10.77.0.101'];
const habits = ['send', 'query', 'listen'] as const;
const writers: readonly Group[] = [
  ...(['libpq', 'JDBC', 'node-postgres', 'Rails'] as const).map((driver) => ({ driver, host: vipAddress, habits })),
  { driver: 'libpq', host: furtherAddress, habits },
];
const readers: readonly Group[] = [{ driver: 'libpq', host: readersAddress, habits: ['query'] }];

/** For a loaded machine. `scripts/bench floor` has the goal. */
const maxDelaySeconds = 10;

async function build(stage: Stage): Promise<void> {
  const more = `more: [{ address: "${furtherAddress}", prefix: ${ipv6PrefixLength} }], readers: { address: ${readersAddress} }`;
  const text = stage.region.text
    .replace('prefix: 24 }', `prefix: 24, ${more} }`)
    .replace('failover: normal', '$&, storage_timeout: 15')
    .replace(/clients: \[(.*)\]/, `clients: [$1, "fd00:77::/${ipv6PrefixLength}"]`);
  await Promise.all(stage.nodes.map((node) => dataDiskOf(stage.testbed, node).create()));
  await expectBootstrap(
    withRegionFile(stage, 'stock.yaml', `${text}tls: { issue: internal }\nfirewall: { program: nftables }\n`),
    0,
  );
  await sqlOn(stage, await findPrimary(stage), 'set role cloudforms; create table writes ()');
}

const findPrimary = async (stage: Stage): Promise<string> => (await untilHealthy(stage, 240)).promoted[0] ?? '';

async function findReadersStandby(stage: Stage): Promise<string> {
  const primary = await findPrimary(stage);
  const find = async () => {
    const node = /pgvip-readers\s.*Started (\S+)/.exec((await stage.look())?.text ?? '')?.[1];
    return node !== primary && node;
  };
  return waitUntil('a standby has the address for readers', find, 180);
}

type Fault = Readonly<{
  cause: (stage: Stage, node: string) => Promise<unknown>;
  groups?: readonly Group[];
  findNode?: (stage: Stage) => Promise<string>;
}>;

async function playFault(stage: Stage, { cause, groups = writers, findNode = findPrimary }: Fault): Promise<void> {
  using stack = new DisposableStack();
  const node = await findNode(stage);
  const findStart = watchAddresses(stage, stack);
  const early = await startStockClients(stage, groups, stack);
  const late = groups === writers ? [{ driver: 'libpq', host: vipAddress, habits: ['listen'] } as const] : [];
  const clients = [...early, ...(await startStockClients(stage, late, stack))];
  await sleep(1000); // the age of the youngest connection
  const brokenMs = Date.now();
  await cause(stage, node);
  for (const [host, own] of Map.groupBy(clients, (one) => one.host)) {
    const isTold = (): boolean => findLastTold(own, brokenMs) < Infinity;
    // A fenced node may boot in time to get its address back. That start is not seen.
    await becomesTrue(() => findStart(host) !== undefined || isTold(), { seconds: 180 });
    await becomesTrue(isTold, { seconds: maxDelaySeconds });
    const hanging = own.filter((one) => findLastTold([one], brokenMs) === Infinity);
    expect(hanging.length === 0, `these clients hang: ${hanging.map(({ name }) => name).join(', ')}`);
    const startMs = findStart(host);
    if (startMs === undefined) continue;
    const delay = (findLastTold(own, brokenMs) - startMs) / 1000;
    stage.say(
      `     ${host}: the last of ${own.length} clients got its error ${delay.toFixed(2)} s after the address's start`,
    );
  }
  await stage.testbed.net('heal', node);
  await untilAllWork(clients);
  const refused = clients.filter(({ listErrors }) =>
    listErrors().some(({ text }) => /read-only|during recovery/.test(text)),
  );
  expect(refused.length === 0, `these clients met a read-only server: ${refused.map(({ name }) => name).join(', ')}`);
}

const blockPort = `nft add table inet stock
nft add chain inet stock in '{ type filter hook input priority -300; }'
nft add rule inet stock in udp dport 5404 drop`;

async function disturbWatchers(stage: Stage): Promise<void> {
  using stack = new DisposableStack();
  const primary = await findPrimary(stage);
  const standby = stage.otherThan(primary);
  const clients = await startStockClients(stage, writers, stack);
  const untilWarning = (isShown: boolean) =>
    untilFits(
      `the warning is ${isShown ? 'shown' : 'gone'}`,
      () => sleep(3000).then(() => stage.on(primary, ['cfha', 'status', '--json'])),
      ({ stdout }) => (isShown ? stdout.includes('5404/udp') : !stdout.includes('CLIENTS_MAY_HANG')),
    );
  await untilWarning(false);
  await shell(stage, standby, blockPort);
  for (const node of stage.nodes) await shell(stage, node, 'systemctl restart cfha-watcher');
  await untilWarning(true);
  await shell(stage, standby, 'nft delete table inet stock');
  await untilWarning(false);
  const errors = clients.flatMap(({ listErrors }) => listErrors());
  expect(errors.length === 0, `live connections have ended: ${JSON.stringify(errors)}`);
}

/** The testbed cuts the cable first, so the kernel closes no connection. */
const pullPlug: Fault['cause'] = ({ testbed }, node) => testbed.power('off', node);

const faults: Readonly<Record<string, Fault>> = {
  'the primary’s power loss': { cause: pullPlug },
  'the power loss of the readers’ standby': { cause: pullPlug, groups: readers, findNode: findReadersStandby },
  'a cut of the primary’s cable': { cause: ({ testbed }, node) => testbed.net('cut', node) },
  'a frozen disk': { cause: ({ testbed }, node) => dataDiskOf(testbed, node).freeze() },
  'a switchover': {
    cause: (stage, node) => stage.must(node, ['cfha', 'switchover', '--yes', '--to', stage.otherThan(node)]),
  },
};

const common = { level: 'release', chain: 'region' } as const;

export const regionCases: readonly RegionCase[] = [
  { ...common, name: 'a region with TLS, a firewall and three addresses is built', from: 'bare', play: build },
  {
    ...common,
    name: 'connections survive restarts of the watchers, and the status names a closed port',
    play: disturbWatchers,
  },
  ...Object.entries(faults).map(([name, fault], n): RegionCase => ({
    ...common,
    level: n === 0 ? 'release' : 'full',
    name: `no client hangs or meets a read-only server after ${name}`,
    play: (stage: Stage) => playFault(stage, fault),
  })),
];
