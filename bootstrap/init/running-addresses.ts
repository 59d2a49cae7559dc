// Derives the keys with addresses from a running cluster: `nodes`, `quorum` and the virtual IPs.
import {
  findAddressFamily,
  isInNetwork,
  isSameAddress,
  findEnclosingNetwork,
  parseAddressRange,
} from '../../lib/host/network/address.ts';
import type { NamedResource, Configuration } from '../../lib/pacemaker/cib/configuration.ts';
import { getVipAddress } from '../../lib/pacemaker/layout/region-vips.ts';
import type { Readers, Reader } from '../../lib/pacemaker/node-roles.ts';
import { isReadersVip, readMaxLagSeconds } from '../../lib/pacemaker/placement/readers-vip.ts';
import type { RunningCluster } from '../../region/cluster-facts.ts';

export function deriveNodeKeys({ corosync }: RunningCluster, readers: Readers): readonly object[] {
  return corosync.nodes.map(({ name, address, second }) => ({
    name,
    address,
    ...(second === undefined ? {} : { second_address: second }),
    ...deriveRoleKeys(readers.get(name.toLowerCase())),
  }));
}

function deriveRoleKeys(reader: Reader | undefined): object {
  if (reader === undefined) return {};
  return reader.delaySeconds === 0 ? { role: 'reader' } : { role: 'reader', replay_delay: reader.delaySeconds };
}

/**
 * Returns the key `quorum`. Returns {} without a quorum device, or unless both the name and the address of its host are
 * known.
 */
export function deriveQuorumKey({ corosync: { device }, quorumAddress }: RunningCluster): { quorum?: object } {
  if (device === undefined || quorumAddress === undefined || findAddressFamily(device.host) !== undefined) return {};
  const algorithm = device.algorithm === '' ? {} : { algorithm: device.algorithm };
  const password = { file: 'quorum-hacluster.password' };
  return { quorum: { host: device.host, address: quorumAddress, ...algorithm, password } };
}

/** Returns a note if the cluster has a quorum device that `deriveQuorumKey` leaves out. */
export function listQuorumNotes(running: RunningCluster): string[] {
  const { device } = running.corosync;
  return device === undefined || 'quorum' in deriveQuorumKey(running)
    ? []
    : [`The quorum device ${device.host} is left out: the name or the address of its host is unknown. Set quorum.`];
}

type VipKeys = Readonly<{ address: string; prefix: number; network?: string }>;

/**
 * `rings`: the rings of Corosync in whose network the region file expects this address. Elsewhere it needs the key
 * `network`.
 */
export function deriveVipKeys(
  vip: NamedResource | undefined,
  { addresses = [], corosync }: RunningCluster,
  rings: readonly ('address' | 'second')[],
): VipKeys {
  if (vip === undefined) return { address: '', prefix: 24 };
  const address = getVipAddress(vip);
  const near = addresses.find((one) => isInNetwork(address, one) && !isSameAddress(one.replace(/\/.*/, ''), address));
  const prefix = findPrefix(vip, near);
  const own = `${address}/${prefix}`;
  const isInRing = rings.some((ring) => corosync.nodes.every((node) => isInNetwork(node[ring] ?? '', own)));
  return isInRing ? { address, prefix } : { address, prefix, network: findEnclosingNetwork(near ?? own) };
}

/** Without cidr_netmask, IPaddr2 takes the prefix of the node's own address in that network. */
function findPrefix({ attributes: { ip = '', cidr_netmask: mask } }: NamedResource, near = ''): number {
  const range = parseAddressRange(mask === undefined ? near : `${ip}/${mask}`);
  return range?.prefix ?? (findAddressFamily(ip) === 'ipv6' ? 64 : 24);
}
export function deriveReadersKey({ resources }: Configuration): object {
  const found = Object.values(resources).find(isReadersVip);
  if (found === undefined) return {};
  const { ip: address, cidr_netmask: prefix } = found.attributes;
  return { readers: { address, prefix: Number(prefix), max_lag: readMaxLagSeconds(found) } };
}
