// The reset of connections with the real kernel, but without Pacemaker and PostgreSQL.
import { existsSync, readFileSync, rmSync } from 'node:fs';
import type { Family } from '../../../../lib/host/network/address.ts';
import { say } from '../../../harness/suite/case.ts';
import { installPackages } from '../../../harness/suite/debian-packages.ts';
import { sleep } from '../../../harness/testbed/processes.ts';
import { becomesTrue, expect, waitUntil } from '../../../harness/waiting.ts';
import { openNetwork, type Network, type Program } from './network.ts';

/** Node 2 has the address. `lose` takes its cable and its watcher. */
type Scene = Network & Readonly<{ standby: Program; lose: () => Promise<unknown> }>;

const countTold = ({ lines }: Program): number => lines.filter((line) => line === 'told').length;

async function connect({ start, vip }: Scene, count: number, ...from: readonly string[]): Promise<Program> {
  const clients = await start(1, 'wait', vip, '5432', String(count), ...from);
  await sleep(1000); // the age of the youngest connection
  return clients;
}

async function expectTold(clients: Program, count: number): Promise<void> {
  const beganMs = Date.now();
  await becomesTrue(() => countTold(clients) === count, { seconds: 10, everyMs: 10 });
  expect(countTold(clients) === count, `${countTold(clients)} of ${count} clients were told`);
  say(`     ${count} clients were told within ${Date.now() - beganMs} ms`);
}

async function resetMany(scene: Scene): Promise<void> {
  const foreign = await scene.start(1, 'wait', scene.vip, '8080', '1');
  const clients = await connect(scene, 5000);
  await scene.lose();
  expect(countTold(clients) === 0, 'the loss was not silent');
  await scene.grant(3);
  await expectTold(clients, 5000);
  expect(countTold(foreign) === 0, 'a connection to another port was reset');
}

async function returnAfterReboot(scene: Scene): Promise<void> {
  const clients = await connect(scene, 10);
  await scene.lose();
  rmSync(scene.fileOf(2), { force: true });
  await scene.boot(2);
  await scene.watch(2);
  await scene.grant(2);
  await expectTold(clients, 10);
}

async function restartSurvivor(scene: Scene): Promise<void> {
  const clients = await connect(scene, 1);
  await scene.lose();
  const file = scene.fileOf(3);
  await waitUntil('the list is saved', () => existsSync(file) && readFileSync(file, 'utf8').includes(scene.vip), 10);
  await scene.standby.kill();
  await scene.grant(3);
  await scene.watch(3);
  await expectTold(clients, 1);
}

async function copyAddress(scene: Scene): Promise<void> {
  const clients = await connect(scene, 10);
  await scene.add(3, scene.vip);
  expect(!(await becomesTrue(() => countTold(clients) > 0, { seconds: 3 })), 'live connections were reset');
  expect(scene.standby.lines.length === 1, scene.standby.lines.join('\n'));
}

async function loseRoute(scene: Scene): Promise<void> {
  const far = '10.78.1.1';
  await scene.add(1, far);
  await scene.sh(2, `ip route add ${far} dev eth0`);
  await connect(scene, 50, far);
  const clients = await connect(scene, 50);
  await scene.lose();
  await scene.grant(3);
  await expectTold(clients, 50);
  await waitUntil('the failure is logged', () => scene.standby.lines.some((line) => line.includes('unreachable')), 5);
}

const firewall = `nft -f - <<END
table ip stock {
  chain in {
    type filter hook input priority 0; policy drop
    ct state invalid drop
    ct state established accept
    th dport { 5404, 5432 } accept
  }
  chain out {
    type nat hook postrouting priority 100
    tcp dport 5432 masquerade to :20000-21000
  }
}
END`;

async function passFirewalls(scene: Scene): Promise<void> {
  for (const host of [1, 3]) await scene.sh(host, firewall);
  const clients = await connect(scene, 50);
  await scene.lose();
  await scene.grant(3);
  await expectTold(clients, 50);
}

function defineCase(name: string, play: (scene: Scene) => Promise<void>, family: Family = 'ipv4') {
  const playInNetwork = async (): Promise<void> => {
    installPackages({ nftables: '/usr/sbin/nft', python3: '/usr/bin/python3' });
    await using stack = new AsyncDisposableStack();
    const network = await openNetwork(family, stack);
    await network.grant(2);
    const [primary, standby] = await Promise.all([
      network.watch(2),
      network.watch(3),
      network.start(2, 'serve', network.vip, '5432', '8080'),
    ]);
    await play({ ...network, standby, lose: () => primary.kill().then(() => network.cut(2)) });
  };
  return { name: `namespaces: ${name}`, level: 'full', play: playInNetwork } as const;
}

export const namespaceCases = [
  defineCase('5,000 connections with IPv4 are reset, and none to another port', resetMany),
  defineCase('5,000 connections with IPv6 are reset, and none to another port', resetMany, 'ipv6'),
  defineCase(
    'a node that gets its address back after a reboot learns the connections from its peer',
    returnAfterReboot,
  ),
  defineCase('a watcher that is killed during a failover reads the connections from its disk', restartSurvivor),
  defineCase('the reset passes Linux’s NAT, and firewalls that drop invalid packets', passFirewalls),
  defineCase('a second copy of the address resets nothing', copyAddress),
  defineCase('a client without a route keeps no other from being told', loseRoute),
];
