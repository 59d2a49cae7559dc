// Findings about the network: names, addresses, ports, virtual IPs, fence devices.
import { isInNetwork, isLoopback, isSameAddress, findAddressFamily } from '../../../lib/host/network/address.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { isVirtualIp } from '../../../lib/pacemaker/layout/region-vips.ts';
import { listMovingAddresses } from '../../../region/inventory/virtual-ips.ts';
import { findClusterFacts, type Facts, type HostFacts } from '../../look/facts.ts';
import type { PortResults } from '../../network/port-test.ts';
import type { HostProbe } from '../measure/probe.ts';
import type { RegionContext } from '../../context.ts';
import type { Message } from '../../../region/messages.ts';
import { listHostsToResolve, type RegionSpec } from '../../../region/file/schema.ts';
import { listDeviceAnswerFindings } from './fencing/devices.ts';

/**
 * Returns a finding for each configured address that the host lacks, and for each node name that resolves to a wrong
 * address.
 */
export function listNameAndAddressFindings(spec: RegionSpec, host: string, { names, addresses }: HostFacts): Message[] {
  const { address: first = '', second_address: second } = spec.nodes.find(({ name }) => name === host) ?? {};
  const own = [first, ...(second === undefined ? [] : [second])];
  const listed = addresses.filter((one) => !isLoopback(one) && !isInNetwork(one, 'fe80::/10')).join(', ') || 'none';
  return [
    ...own
      .filter((address) => !addresses.includes(address))
      .map((address) => ({ code: 'ADDRESS_ELSEWHERE', host, address, found: listed }) as const),
    ...listHostsToResolve(spec).flatMap(({ name, address }): Message[] => {
      const found = (getOwn(names, name) ?? []).filter((one) => findAddressFamily(one) === findAddressFamily(address));
      if (found.length === 0 || found.includes(address)) return [];
      const details = { host, name, found: found.join(', '), expected: address };
      // Debian's installer maps the host's own name to 127.0.1.1 in /etc/hosts.
      const loopback = name === host && found.every(isLoopback);
      return [{ code: loopback ? 'NAME_IS_LOOPBACK' : 'NAME_ELSEWHERE', ...details }];
    }),
  ];
}

const closedPortText = {
  refused: 'the connection is refused although a program listens there (a firewall rejects it)',
  silent: 'no answer (a firewall drops the packets, or there is no route between the hosts)',
} as const;

/** Returns PORT_CLOSED for each port of another node that this host does not reach, or PORTS_UNTRIED. */
export function listPortFindings(host: string, answers: PortResults[string] = []): Message[] {
  if ('untried' in answers) return [{ code: 'PORTS_UNTRIED', host, because: answers.untried }];
  return answers.flatMap(({ to, port: { port, kind, of }, state }): Message[] =>
    state === 'open' || state === 'taken'
      ? []
      : [{ code: 'PORT_CLOSED', host, port: `port ${port}/${kind} (${of})`, to, how: closedPortText[state] }],
  );
}

/** Returns the virtual IPs of the region file that the running cluster does not have yet. */
export function listNewVirtualIps(spec: RegionSpec, facts: Facts): readonly string[] {
  const resources = findClusterFacts(facts)?.configuration.resources;
  if (resources === undefined) return [];
  const present = Object.values(resources).flatMap((one) =>
    one !== undefined && isVirtualIp(one) ? (one.attributes['ip'] ?? []) : [],
  );
  return listMovingAddresses(spec).filter((address) => !present.some((one) => isSameAddress(one, address)));
}

/**
 * Returns a finding for each of these virtual IPs that another host uses, or that is in none of this host's networks.
 */
export function listVirtualIpFindings(
  host: string,
  addresses: readonly string[],
  probe: Pick<HostProbe, 'vipsUsed' | 'vipsOnLink'>,
): Message[] {
  return [
    ...addresses
      .filter((one) => probe.vipsUsed.includes(one))
      .map((address) => ({ code: 'VIP_USED', host, address }) as const),
    ...addresses
      .filter((one) => !probe.vipsOnLink.includes(one))
      .map((address) => ({ code: 'VIP_OFF_LINK', host, address }) as const),
  ];
}

/**
 * Returns the findings about virtual IPs, PostgreSQL's port, the quorum device and the fence devices, as this host sees
 * them.
 */
export function listProbeFindings(
  context: RegionContext,
  host: string,
  { found, isBuilt, probe }: { found: HostFacts; isBuilt: boolean; probe: HostProbe | undefined },
): Message[] {
  if (probe === undefined) return [];
  const { spec } = context;
  const port = spec.postgres.port;
  const virtuals = listMovingAddresses(spec);
  return [
    ...listVirtualIpFindings(host, virtuals, isBuilt ? { ...probe, vipsUsed: [] } : probe),
    ...(probe.portUsed && found.server.state === 'stopped' ? [{ code: 'PORT_USED', host, port } as const] : []),
    ...probe.quorumClosed.map((one) => {
      return { code: 'QUORUM_CLOSED', host, at: spec.quorum?.host ?? '', port: one } as const;
    }),
    ...listDeviceAnswerFindings(context, host, probe.fencing),
  ];
}
