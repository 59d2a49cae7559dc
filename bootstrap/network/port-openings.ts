// Lists the ports of a node, each with the addresses that may reach it.
import { allAddresses, isInNetwork } from '../../lib/host/network/address.ts';
import { unsentWalPort } from '../../meta/wal/unsent.ts';
import { listNodeSourceAddresses, listSecondRingAddresses } from '../../region/inventory/virtual-ips.ts';
import type { RegionSpec } from '../../region/file/schema.ts';

/** A port or a range of ports, and the addresses and networks (`from`) that may connect to it. */
export type PortOpening = {
  readonly protocol: 'tcp' | 'udp';
  readonly ports: string;
  readonly from: readonly string[];
};

/**
 * Returns the ports of pcs, Corosync, the watcher, PostgreSQL and the health endpoint, each with the addresses that may
 * connect.
 */
export function listPortOpenings(spec: RegionSpec): readonly PortOpening[] {
  const { admittedNodes: nodes = spec.nodes, postgres, firewall, monitoring, pair } = spec;
  if (pair !== undefined) return listSitePortOpenings(spec, pair);
  // Corosync sends only from the addresses of its rings, so its ports need not be open to the virtual IPs.
  const rings = [...new Set([...nodes, ...listSecondRingAddresses({ ...spec, nodes })].map(({ address }) => address))];
  const sources = listNodeSourceAddresses(spec);
  const peers = sources.filter((source) => rings.some((address) => isInNetwork(address, source)));
  return [
    { protocol: 'tcp', ports: '2224', from: [...peers, ...(firewall?.administrators ?? [])] },
    { protocol: 'udp', ports: '5404-5412', from: rings },
    { protocol: 'tcp', ports: String(unsentWalPort), from: peers },
    {
      protocol: 'tcp',
      ports: String(postgres.port),
      from: [...new Set([...sources, ...postgres.clients, ...listClientAddresses(spec)])],
    },
    ...(monitoring === undefined
      ? []
      : [{ protocol: 'tcp', ports: String(monitoring.port), from: monitoring.allow } as const]),
  ];
}

/**
 * Returns the ports to open on a site of a pair. Witnesses are hosts without PostgreSQL that vote on which site may
 * accept clients. PostgreSQL's port is also open to the witnesses, which test it as clients would. The port of the
 * voting service, which also runs on each site, is open only to the sites.
 */
function listSitePortOpenings(spec: RegionSpec, { witnesses }: NonNullable<RegionSpec['pair']>): PortOpening[] {
  const { port, clients } = spec.postgres;
  const sites = listNodeSourceAddresses(spec);
  const from = [...new Set([...sites, ...(witnesses?.hosts ?? []), ...clients, ...listClientAddresses(spec)])];
  return [
    { protocol: 'tcp', ports: String(port), from },
    ...(witnesses === undefined ? [] : [{ protocol: 'tcp', ports: String(witnesses.port), from: sites } as const]),
  ];
}

/** Returns the client addresses that `postgres.access` admits. */
function listClientAddresses({ postgres }: RegionSpec): string[] {
  const admitting = postgres.access.filter(({ method }) => method !== 'reject');
  return admitting.flatMap(({ address }) =>
    address === undefined ? [] : address === 'all' ? allAddresses : [address],
  );
}
