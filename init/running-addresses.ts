// Derives the keys of a virtual IP from its resource in a running cluster.
import {
  findAddressFamily,
  findEnclosingNetwork,
  isInNetwork,
  isSameAddress,
  parseAddressRange,
} from '../lib/host/network/address.ts';
import type { NamedResource } from '../lib/pacemaker/cib/configuration.ts';
import { getVipAddress } from '../lib/pacemaker/layout/region-vips.ts';
import type { RunningCluster } from '../region/cluster-facts.ts';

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
