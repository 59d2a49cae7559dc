// Regions with IPv6 addresses alone, and with node names that have a domain and capital letters: bootstrap, a lost
// primary, a switchover.
import type { RegionCase } from '../../suite/on-testbed.ts';
import { ipv6Of, ipv6PrefixLength, vipAddress } from '../../testbed/layout.ts';
import { expect } from '../../waiting.ts';
import { readCrmMon } from '../seen.ts';
import { expectBootstrap, untilHealthy, withRegionFile, type Stage } from '../stage.ts';
import { expectKept, survive, untilFollows } from '../survived.ts';

/** Builds the region, takes the primary's power, and moves the primary back. */
async function buildAndMove(stage: Stage): Promise<void> {
  await expectBootstrap(stage, 0);
  await untilHealthy(stage, 60);
  const again = await stage.bootstrap();
  expect(again.stdout.includes('nothing was executed'), `second run:\n${again.stdout}${again.stderr}`);
  const lost = await survive(stage, (primary) => stage.testbed.power('off', primary));
  expectKept(lost);
  expect(lost.fenced.length > 0, 'the vCenter was not asked to do anything');
  await untilFollows(stage, lost.before);
  const moved = await survive(stage, async (primary) => {
    await stage.must(primary, ['cfha', 'switchover', '--yes'], { timeoutMs: 120_000 });
  });
  expectKept(moved);
  expect(moved.fenced.length === 0, 'a node was fenced for a switchover');
  await untilHealthy(stage, 60);
  const log = await stage.must(moved.before, ['sh', '-c', 'cat /var/lib/postgresql/*/main/log/*']);
  const sinceDemotion = log.slice(log.lastIndexOf('entering standby mode'));
  expect(
    !sinceDemotion.includes('walreceiver due to timeout'),
    `${moved.before} has waited for a dead connection:\n${sinceDemotion}`,
  );
  await expectBootstrap(stage, 0, '--check');
  const verified = await stage.on('admin', [stage.cfha, 'verify', stage.region.path, '--static'], {
    timeoutMs: 300_000,
  });
  stage.say(verified.stdout);
  expect(!/critical/i.test(verified.stdout), `cfha verify --static:\n${verified.stdout}${verified.stderr}`);
}

// The testbed gives both families to a node at each boot, so a unit removes IPv4 before anything uses it.
const withoutIpv4 = `cat >/etc/systemd/system/no-ipv4.service <<'UNIT'
[Unit]
DefaultDependencies=no
Before=network-pre.target sysinit.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/sh -c 'ip -4 address flush dev eth0'
[Install]
WantedBy=sysinit.target
UNIT
systemctl enable --now no-ipv4.service`;

/** Takes the IPv4 addresses from all nodes. Returns the stage whose region file has IPv6 addresses instead. */
export async function removeIpv4(stage: Stage): Promise<Stage> {
  for (const node of stage.nodes) await stage.must(node, ['sh', '-euc', withoutIpv4]);
  const client: Stage['client'] = (seconds, more) => stage.client(seconds, { host: ipv6Of(vipAddress), ...more });
  return { ...withRegionFile(stage, 'ipv6.yaml', inIpv6(stage.region.text)), client };
}

/** Replaces each IPv4 address and network of the testbed. */
function inIpv6(text: string): string {
  return text
    .replaceAll(/10\.77\.0\.0\/24/g, `fd00:77::/${String(ipv6PrefixLength)}`)
    .replaceAll(/10\.77\.0\.\d+/g, ipv6Of)
    .replace('prefix: 24', `prefix: ${String(ipv6PrefixLength)}`);
}

export const ipv6Alone: RegionCase = {
  name: 'servers with IPv6 addresses alone become a region, which survives the loss of its primary and a switchover',
  from: 'bare',
  level: 'full',
  ends: 'otherwise',
  play: async (stage) => {
    await buildAndMove(await removeIpv4(stage));
    for (const node of stage.nodes) {
      const addresses = await stage.must(node, ['ip', '-4', '-o', 'address', 'show', 'dev', 'eth0']);
      expect(addresses === '', `${node} has an IPv4 address: ${addresses}`);
    }
  },
};

/**
 * Adds IPv6 to a region with IPv4: a second ring, a virtual IP, a client network. The firewall admits both families.
 */
function inBothFamilies(text: string): string {
  const more = `more: [{ address: "${ipv6Of(vipAddress)}", prefix: ${String(ipv6PrefixLength)} }]`;
  const widened = text
    .replaceAll(
      /address: (10\.77\.0\.1\d) \}/g,
      (_, address: string) => `address: ${address}, second_address: "${ipv6Of(address)}" }`,
    )
    .replace('prefix: 24 }', `prefix: 24, ${more} }`)
    .replace(/clients: \[(.*)\]/, `clients: [$1, "fd00:77::/${String(ipv6PrefixLength)}"]`);
  return `${widened}firewall: { program: nftables }\n`;
}

export const bothFamilies: RegionCase = {
  name: 'a region with both families has a ring and a virtual IP in each, and serves its clients at both through a switchover',
  from: 'bare',
  level: 'full',
  ends: 'otherwise',
  play: async (stage) => {
    const region = withRegionFile(stage, 'both.yaml', inBothFamilies(stage.region.text));
    await expectBootstrap(region, 0);
    await untilHealthy(region, 60);
    const links = await stage.must(stage.nodes[0], ['corosync-cfgtool', '-s']);
    expect(/LINK ID 1 udp\s+addr\s*=\s*fd00:77::11/.test(links), `no second ring with IPv6:\n${links}`);
    for (const host of [vipAddress, ipv6Of(vipAddress)]) {
      const client: Stage['client'] = (seconds, more) => stage.client(seconds, { host, ...more });
      const moved = await survive({ ...region, client }, async (primary) => {
        await stage.must(primary, ['cfha', 'switchover', '--yes'], { timeoutMs: 120_000 });
      });
      expectKept(moved);
      await untilHealthy(region, 60);
    }
    await expectBootstrap(region, 0, '--check');
  },
};

/** The name of each node of the testbed. */
const names: Readonly<Record<string, string>> = { db1: 'DB1.Example.COM', db2: 'Db-2.dc1.example.com' };

/** The stage on which the cluster's names of the nodes are those of the testbed. */
function translated(stage: Stage): Stage {
  const toTestbed = (text: string) =>
    Object.entries(names).reduce((changed, [node, name]) => changed.replaceAll(name, node), text);
  const look = async () => {
    const seen = await stage.look();
    return seen && readCrmMon(toTestbed(seen.text));
  };
  return { ...stage, look };
}

export const namesOfAnyCase: RegionCase = {
  name: 'servers whose names have capital letters and a domain become a region, which survives the loss of its primary and a switchover',
  from: 'bare',
  level: 'full',
  ends: 'otherwise',
  play: async (stage) => {
    for (const node of stage.nodes) {
      const name = names[node] ?? '';
      await stage.must(node, ['sh', '-euc', 'echo "$1" >/etc/hostname; hostname "$1"', 'name', name]);
    }
    const text = Object.entries(names).reduce(
      (changed, [node, name]) =>
        changed.replace(`name: ${node},`, `name: ${name},`).replace(`${node}: dc1-`, `${name}: dc1-`),
      stage.region.text,
    );
    await buildAndMove(translated(withRegionFile(stage, 'names.yaml', text)));
    const [first] = stage.nodes;
    const name = (await stage.must(first, ['uname', '-n'])).trim();
    expect(name === names[first], `${first} has the name ${name} after a boot`);
  },
};
