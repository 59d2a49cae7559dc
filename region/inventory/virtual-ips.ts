// The virtual IPs of a region. All but the one for readers run on the primary's node.
import { findEnclosingNetwork, isInNetwork, findAddressFamily } from '../../lib/host/network/address.ts';
import type { RegionSpec } from '../file/schema.ts';

export type VirtualIp = { readonly id: string; readonly address: string; readonly prefix: number };

/**
 * Returns the virtual IP for clients, the one for standbys if it is separate, and those of `vip.more`. `id`: the
 * Pacemaker resource.
 */
export function listVirtualIps({ vip, postgres, cluster: { resources } }: RegionSpec): readonly VirtualIp[] {
  if (vip === undefined) return [];
  const own = postgres.replication.vip;
  return [
    { id: resources.vip, address: vip.address, prefix: vip.prefix },
    ...(own === undefined ? [] : [{ id: resources.replication_vip, ...own }]),
    ...vip.more.map((one, i) => ({ id: `${resources.vip}-${String(i + 2)}`, ...one })),
  ];
}

/** Returns the virtual IP of `vip.readers`; none without that key. */
export function listReadersIps({
  vip,
  cluster,
}: RegionSpec): readonly (VirtualIp & { readonly maxLagSeconds: number })[] {
  if (vip?.readers === undefined) return [];
  const { address, prefix = vip.prefix, max_lag: maxLagSeconds } = vip.readers;
  return [{ id: `${cluster.resources.vip}-readers`, address, prefix, maxLagSeconds }];
}

/** Returns every address that moves between the nodes. */
export function listMovingAddresses(spec: RegionSpec): readonly string[] {
  return [...listVirtualIps(spec), ...listReadersIps(spec)].map(({ address }) => address);
}

/** Returns the virtual IP at which clients reach the primary. Throws for a pair of sites, which has none. */
export function getClientAddress({ vip }: RegionSpec): string {
  if (vip === undefined) throw new Error('a pair of sites has no virtual IP');
  return vip.address;
}

/** Returns the virtual IP at which standbys reach the primary. */
export function findReplicationAddress(spec: RegionSpec): string {
  return spec.postgres.replication.vip?.address ?? getClientAddress(spec);
}

/**
 * Returns the addresses and networks from which nodes connect to each other. The primary may connect to itself through
 * a virtual IP: its source address is then the virtual IP. A host can have further, autoconfigured IPv6 addresses in a
 * network, and connect from any of them (RFC 6724). Therefore the result contains the whole network of each IPv6
 * virtual IP, instead of the single addresses in that network.
 */
export function listNodeSourceAddresses(spec: RegionSpec): readonly string[] {
  const virtuals = listVirtualIps(spec);
  const networks = virtuals
    .filter(({ address }) => findAddressFamily(address) === 'ipv6')
    .map(({ address, prefix }) => findEnclosingNetwork(`${address}/${prefix}`))
    .concat(listSeparateReplicationNetwork(spec));
  const all = [
    ...(spec.admittedNodes ?? spec.nodes).flatMap(({ address, second_address: second }) =>
      second === undefined ? [address] : [address, second],
    ),
    ...virtuals.map(({ address }) => address),
  ];
  return [...new Set(all.map((address) => networks.find((network) => isInNetwork(address, network)) ?? address))];
}

/** Returns the network from which the standbys connect, if the region file lacks their addresses in it. */
function listSeparateReplicationNetwork({ vip, postgres, nodes }: RegionSpec): readonly string[] {
  const network = (postgres.replication.vip ?? vip)?.network;
  if (network === undefined) return [];
  const isListed = nodes.every(({ address, second_address: second = '' }) =>
    [address, second].some((one) => isInNetwork(one, network)),
  );
  return isListed ? [] : [network];
}

/** Returns each node's address in Corosync's second ring; an empty list if the region has one ring. */
export function listSecondRingAddresses({
  nodes,
}: RegionSpec): readonly { readonly name: string; readonly address: string }[] {
  return nodes.flatMap(({ name, second_address: address }) => (address === undefined ? [] : [{ name, address }]));
}
