// Checks of the nodes: versions, clocks, names, addresses and locks.
import { getVipAddress } from '../../../lib/pacemaker/layout/region-vips.ts';
import type { CibFacts } from '../../../status/facts/cib-facts.ts';
import { readParameter } from '../../../status/facts/cib-queries.ts';
import { isInNetwork, isLoopback, isSameAddress } from '../../../lib/host/network/address.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { isSameNode } from '../../../lib/pacemaker/node-name.ts';
import type { NodeFacts, RegionCheck } from '../facts.ts';
import {
  passIfEqual,
  passCheck,
  createUnknownVerdict,
  failIfProblems,
  createInapplicableVerdict,
} from '../../../status/judge/configuration/check.ts';

/** The `source` of the checks that compare the nodes. Trento checks Pacemaker clusters against best practices. */
export const equalNodesCitation = 'SUSE’s cluster checker Trento: identical versions and files on all nodes';

export function listValuesByNode(
  nodes: readonly NodeFacts[],
  of: (node: NodeFacts) => string,
): readonly (readonly [string, string])[] {
  return nodes.map((node) => [node.node, of(node)]);
}

const maxClockSkewMs = 1000;

/** Returns the node's network device that has the virtual IP; undefined if the node does not have that address. */
function findVipDevice(node: NodeFacts, vip: string): string | undefined {
  const found = node.addresses.find(({ address }) => isSameAddress(address.split('/')[0] ?? '', vip));
  return found?.device.replace(/[:@].*$/, '');
}

/** Returns the network device that has the IP address to which the node’s name resolves. */
export function findOwnNetworkDevice(node: NodeFacts): string | undefined {
  const own = getOwn(node.names, node.node) ?? [];
  return node.addresses.find(({ address }) => own.includes(address.split('/')[0] ?? ''))?.device.replace(/[:@].*$/, '');
}

/** True if the node has an address of its own in the virtual IP's network, on the same device. */
function isBesideOwnAddress(node: NodeFacts, vip: string, { primitives }: CibFacts): boolean {
  return node.addresses.some(({ address: network }) => {
    const [address = ''] = network.split('/');
    const isVirtual = primitives.some((one) => isSameAddress(getVipAddress(one), address));
    return !isVirtual && isInNetwork(vip, network) && findVipDevice(node, address) === findVipDevice(node, vip);
  });
}

export const nodeChecks: readonly RegionCheck[] = [
  {
    code: 'NODES_ANSWER',
    severity: 'critical',
    asks: 'nodes',
    says: 'every node answers over ssh',
    source: 'docs/operate/verify.md',
    judge: ({ silent, nodes }) =>
      failIfProblems(
        Object.entries(silent).map(([node, why]) => `${node}: ${why}`),
        ...nodes.map(({ node }) => node),
      ),
    remedy: 'log in to the node by ssh as root; check the section `ssh` of the region file',
  },
  {
    code: 'AGENT_ALIKE',
    severity: 'warning',
    asks: 'nodes',
    says: 'every node has the same resource agent',
    source: equalNodesCitation,
    judge: ({ nodes }) =>
      passIfEqual(
        'SHA-256',
        listValuesByNode(nodes, ({ agent, versions }) => `${agent.slice(0, 16)} ${versions['cfha'] ?? ''}`.trim()),
      ),
    remedy:
      'run cfha upgrade-cfha REGION with the cfha that all nodes should have; versions should differ only during an upgrade',
  },
  ...(['pacemaker', 'corosync', 'postgres'] as const).map((what): RegionCheck => ({
    code: `${what.toUpperCase()}_ALIKE`,
    severity: what === 'postgres' ? 'critical' : 'warning',
    asks: 'nodes',
    says: `every node has the same version of ${what === 'postgres' ? 'PostgreSQL' : what}`,
    source: equalNodesCitation,
    judge: ({ nodes }) =>
      passIfEqual(
        'version',
        listValuesByNode(nodes, ({ versions }) => versions[what] ?? ''),
      ),
    remedy:
      'update the node with the older version, or all nodes in turn: cfha update REGION.yaml --command COMMAND; versions should differ only during an update',
  })),
  {
    code: 'UNITS',
    severity: 'warning',
    asks: 'nodes',
    says: 'corosync, pacemaker and pcsd start at boot, and the distribution’s own PostgreSQL unit does not',
    source: 'docs/build/bootstrap.md',
    judge: ({ nodes }) =>
      failIfProblems(
        nodes.flatMap(({ node, units }) =>
          Object.entries(units).flatMap(([unit, { enabled }]) => {
            const mustBeEnabled = !unit.startsWith('postgresql');
            return mustBeEnabled === enabled ? [] : [`${node}: ${unit} is ${enabled ? 'enabled' : 'not enabled'}`];
          }),
        ),
        'every unit has the right state',
      ),
    remedy: 'systemctl enable corosync pacemaker pcsd; systemctl disable UNIT for a listed PostgreSQL unit',
  },
  {
    code: 'CLOCKS',
    severity: 'warning',
    asks: 'nodes',
    says: 'the nodes’ clocks differ by less than a second',
    source: 'faults 53 and 54 in docs/internals/faults.md: logs of nodes with different clocks cannot be compared',
    judge: ({ nodes }) => {
      const [first] = nodes;
      if (first === undefined || nodes.length < 2) return createInapplicableVerdict('only one node answers');
      const limitMs = (node: NodeFacts) => maxClockSkewMs + node.clockErrorMs + first.clockErrorMs;
      const off = nodes.filter((node) => Math.abs(node.clockMs - first.clockMs) > limitMs(node));
      const describe = ({ node, clockMs }: NodeFacts) =>
        `${node} and ${first.node} differ by ${((clockMs - first.clockMs) / 1000).toFixed(1)} s`;
      return failIfProblems(off.map(describe), ...nodes.slice(1).map(describe));
    },
    remedy: 'run chrony on every node, and chronyc makestep',
  },
  {
    code: 'CLOCKS_SYNCHRONISED',
    severity: 'advice',
    asks: 'nodes',
    says: 'a time service synchronises the clock of every node',
    source: 'SUSE’s cluster checker Trento',
    judge: ({ nodes }) => {
      const known = nodes.filter(({ synchronised }) => synchronised !== undefined);
      return known.length === 0
        ? createUnknownVerdict('timedatectl does not report whether the clock is synchronised')
        : failIfProblems(
            known.filter(({ synchronised }) => synchronised === false).map(({ node }) => `${node}: not synchronised`),
            'all are synchronised',
          );
    },
    remedy:
      'timedatectl set-ntp true; without chrony or systemd-timesyncd, first apt-get install chrony or dnf install chrony',
  },
  {
    code: 'NAMES',
    severity: 'critical',
    asks: 'nodes',
    says: 'a node’s name resolves to the same address on every node',
    source: 'docs/build/bootstrap.md; fault 55 in docs/internals/faults.md',
    judge: ({ nodes, cib }) => {
      const bad = cib.view.nodes.flatMap(({ name }) => {
        const addresses = nodes.map(({ node, names }) => [node, (getOwn(names, name) ?? []).join(' ')] as const);
        const different =
          new Set(addresses.map(([, address]) => address)).size > 1 ||
          addresses.some(([, address]) => address === '' || address.split(' ').some(isLoopback));
        return different
          ? addresses.map(([on, address]) => `${name} on ${on}: ${address === '' ? 'unknown' : address}`)
          : [];
      });
      return failIfProblems(bad, 'every name has one address');
    },
    remedy: 'write the same lines into /etc/hosts on all nodes',
  },
  {
    code: 'VIP_ONCE',
    severity: 'critical',
    asks: 'nodes',
    says: 'exactly one node has the virtual IP',
    source: 'fault 35 in docs/internals/faults.md',
    judge: ({ nodes, cib }) => {
      const address = cib.view.vip?.address;
      if (address === undefined) return createInapplicableVerdict('there is no virtual IP in the cluster');
      const owners = nodes.filter((node) => findVipDevice(node, address) !== undefined).map(({ node }) => node);
      if (nodes.length < cib.view.nodes.length && owners.length < 2)
        return createUnknownVerdict('not every node answers');
      return owners.length === 1
        ? passCheck(`${owners[0] ?? ''} has ${address}`)
        : failIfProblems([`${address} is on: ${owners.join(', ') || 'no node'}`]);
    },
    remedy:
      'run ip address delete ADDRESS/PREFIX dev DEVICE on each node that has the address and is not the primary; then pcs resource cleanup pgvip',
  },
  {
    code: 'VIP_DEVICE',
    severity: 'critical',
    asks: 'nodes',
    says: 'the virtual IP is on the network device that has the node’s own address',
    source: 'clients in another subnet must reach the virtual IP',
    judge: ({ nodes, cib }) => {
      const { address } = cib.view.vip ?? { address: '' };
      const owner = nodes.find((node) => findVipDevice(node, address) !== undefined);
      if (owner === undefined) return createUnknownVerdict('no node that answers has the virtual IP');
      const [on = '', own] = [findVipDevice(owner, address), findOwnNetworkDevice(owner)];
      if (own === undefined) return createUnknownVerdict(`${owner.node} has no device with its own address`);
      return on === own || isBesideOwnAddress(owner, address, cib)
        ? passCheck(`${owner.node}: ${on}`)
        : failIfProblems([`${owner.node}: ${address} is on ${on}, but the node’s own address is on ${own}`]);
    },
    remedy: 'pcs resource update pgvip nic= (IPaddr2 then finds the device itself), or nic=DEVICE',
  },
  {
    code: 'LOCK',
    severity: 'critical',
    asks: 'nodes',
    says: 'only the primary’s node has PGSQL.lock, the file that blocks the start of a former primary',
    source: 'ClusterLabs/resource-agents#699; docs/troubleshoot/operations.md, "A former primary does not start"',
    judge: ({ nodes, cib }) => {
      const stray = nodes.filter(
        ({ node, lock }) => lock && cib.view.nodes.find(({ name }) => isSameNode(name, node))?.role !== 'Promoted',
      );
      return failIfProblems(
        stray.map(({ node }) => `${node} has ${readParameter(cib.postgres, 'tmpdir')}/PGSQL.lock`),
        'no other node has PGSQL.lock',
      );
    },
    remedy:
      'run cfha unlock NODE, which shows the data that the lock protects; if that node already streams from the primary, remove the file',
  },
];
