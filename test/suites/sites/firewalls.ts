// A site behind an administrator's firewall, while the client writes.
import { sites, type Pair } from '../../harness/sites/pair.ts';

import { offerPackages } from '../../harness/testbed/disks/packages.ts';
import { addressOf } from '../../harness/testbed/layout.ts';
import { expect, waitUntil } from '../../harness/waiting.ts';
import { editConfig, restoreConfig } from './bootstrap/built-pair.ts';
import type { Case } from './cases.ts';

/** An administrator's firewall that drops all but ssh and the health check's port, on the first site. */
const strict = {
  iptables: `iptables -A INPUT -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT; iptables -A INPUT -i lo -j ACCEPT
iptables -A INPUT -s ${addressOf('db2')} -j ACCEPT; iptables -A INPUT -p tcp -m multiport --dports 22,5480,8008 -j ACCEPT; iptables -P INPUT DROP`,
  firewalld: `export DEBIAN_FRONTEND=noninteractive; dpkg -i /srv/packages/*.deb >/dev/null; systemctl enable --now firewalld
firewall-cmd --state; firewall-cmd -q --permanent --zone=trusted --add-source=${addressOf('db2')}
for port in 5480 8008; do firewall-cmd -q --permanent --add-port=$port/tcp; done; firewall-cmd -q --reload`,
} as const;
const lenient = {
  iptables: 'iptables -P INPUT ACCEPT; iptables -F INPUT',
  firewalld: 'systemctl disable --now firewalld',
} as const;
/** Reloads the rules, so that rules added at runtime are gone. */
const reload = {
  iptables: `iptables -F INPUT; ${strict.iptables}; cfha global gate make`,
  firewalld: 'firewall-cmd -q --reload',
} as const;

/** How many witnesses reach the port of the first site, as it says. */
async function reached(pair: Pair): Promise<number | undefined> {
  const { stdout } = await pair.on('db1', ['cfha', 'global', 'status', '--json']);
  return (JSON.parse(stdout) as { outside?: { reached: number } }).outside?.reached;
}

// The sites' own list of packages is torn, for those of a cluster were removed by force: apt would mend that first.
/** Connected clients notice nothing; new clients are rejected until cfha has opened the port there. */
export function behind(firewall: 'iptables' | 'firewalld'): Case {
  return {
    name: `behind ${firewall} that drops all but ssh`,
    level: 'full',
    gap: 20,
    lossless: true,
    manualSteps: 'install',
    play: async (pair) => {
      if (firewall === 'firewalld')
        await offerPackages(pair.testbed.layout, 'db1', {
          suite: 'bookworm',
          names: ['firewalld'],
          beside: pair.testbed.definition()?.rootfs,
        });
      await pair.sh('db1', strict[firewall], { timeoutMs: 300_000 });
      await waitUntil('no witness reaches the port', async () => (await reached(pair)) === 0, 30);
      await editConfig(pair, 'db1', { gate: { firewall } });
      pair.say(`   ${(await pair.sh('db1', 'cfha global install')).trim()}`);
      await waitUntil('all witnesses reach it', async () => (await reached(pair)) === 3, 30);
      await pair.sh('db1', reload[firewall]);
      expect((await reached(pair)) === 3, 'after a reload of the rules not all witnesses reach the port');
      for (const node of sites) await pair.sh(node, 'systemctl stop cfha-global-watch');
      await waitUntil(
        'the gate is closed for all when its lease is not renewed',
        async () => (await reached(pair)) === 0,
        90,
      );
      await pair.sh('db1', 'systemctl start cfha-global-watch');
      await waitUntil('and open again', async () => (await reached(pair)) === 3, 30);
      await pair.sh('db2', 'systemctl start cfha-global-watch');
      await restoreConfig(pair, 'db1');
      await pair.sh('db1', lenient[firewall]);
    },
  };
}
