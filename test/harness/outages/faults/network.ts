// Cables, packet filters and addresses.
import { prefixLength, vipAddress } from '../../testbed/layout.ts';
import { dropPackets, type Fault } from '../fault.ts';

const named = /network|cable|firewall/i;
const loss = dropPackets('loss', 'numgen random mod 10 < 3');

export const network: readonly Fault[] = [
  {
    name: 'cable-cut',
    places: ['primary', 'standby'],
    cause: ({ testbed }, node) => testbed.net('cut', node),
    repair: ({ testbed }, node) => testbed.net('heal', node),
    named,
    inPairs: 'second',
    survived: 'without help',
  },
  {
    name: 'replication-dropped',
    places: ['standby'],
    ...dropPackets('replication', 'tcp sport 5432'),
    named,
    inPairs: 'first',
  },
  {
    name: 'port-closed',
    places: ['primary', 'standby'],
    ...dropPackets('clients', 'tcp dport 5432'),
    named,
    inPairs: 'first',
  },
  { name: 'corosync-dropped', places: ['standby'], ...dropPackets('corosync', 'udp dport 5405'), named },
  { name: 'packets-lost', places: ['standby'], ...loss, named, inPairs: 'first' },
  {
    name: 'virtual-ip-deleted',
    places: ['primary'],
    cause: `ip address delete ${vipAddress}/${prefixLength} dev eth0`,
    survived: 'without help',
  },
];
