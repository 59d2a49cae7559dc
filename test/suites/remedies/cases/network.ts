// Faults of the network, and of the addresses on it.
import { dropPackets } from '../../../harness/outages/fault.ts';
import { network } from '../../../harness/outages/faults/network.ts';
import { prefixLength, vipAddress } from '../../../harness/testbed/layout.ts';
import { findFault, repairByHand } from '../faults.ts';
import type { Remedies } from '../case.ts';
import type { RegionRemedyCase } from '../region.ts';

const closedPort = findFault(network, 'port-closed');

export const networkRemedies: Remedies<RegionRemedyCase> = {
  cases: [
    {
      name: 'a firewall closes the port of the standby',
      level: 'release',
      breaks: ['standbys_reachable'],
      on: 'standby',
      ...repairByHand(closedPort, /open .*port.* firewall/),
    },
    {
      name: 'a firewall lets no new client reach the primary',
      breaks: ['address_reachable', 'primary_reachable', 'servers_answer'],
      ...repairByHand(dropPackets('newcomers', 'tcp dport 5432 tcp flags syn'), /firewall/),
    },
    {
      name: 'a firewall closes the port of the watchers',
      breaks: ['no_connection_reset_failed'],
      on: 'standby',
      ...repairByHand(dropPackets('watchers', 'udp dport 5404'), /open 5404\/udp/),
    },
    {
      name: 'the network loses packets',
      breaks: ['network_lossless'],
      on: 'standby',
      ...repairByHand(findFault(network, 'packets-lost'), /repair the network between db1 and db2/),
    },
    {
      name: 'the virtual IP is added on the standby during a pause',
      breaks: ['address_unique'],
      on: 'standby',
      provoke: `cfha pause --for 30m --why test --yes; ip address add ${vipAddress}/${prefixLength} dev eth0`,
      names: /is on db\d too/,
    },
    {
      name: 'the watcher of the standby may not change the network',
      breaks: ['no_network_program_failed'],
      on: 'standby',
      provoke: `program=$(readlink -f "$(command -v ip)"); mv "$program" /srv/ip
        printf '#!/bin/sh\\n[ "$1" != -batch ] || { echo Permission denied >&2; exit 1; }\\nexec /srv/ip "$@"\\n' >"$program"
        chmod +x "$program"
        systemctl restart cfha-watcher`,
      names: /cannot run ip/,
      byHand: { words: /repair that cause/, repair: 'mv /srv/ip "$(readlink -f "$(command -v ip)")"' },
    },
  ],
};
