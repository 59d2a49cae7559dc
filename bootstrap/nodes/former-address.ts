// Finds a node that still connects from its former address. Without the access rule for that address, the node could no
// longer stream.
import { findEnclosingNetwork, isInNetwork } from '../../lib/host/network/address.ts';
import { listNodeSourceAddresses } from '../../region/inventory/virtual-ips.ts';
import type { HostFacts } from '../look/facts.ts';
import type { Message } from '../../region/messages.ts';
import type { RegionSpec } from '../../region/file/schema.ts';

/** Linux connects from the first of a host's addresses in the network of the destination. */
export function listFormerAddressFindings(
  spec: RegionSpec,
  host: string,
  { addresses, access = '' }: HostFacts,
): Message[] {
  const { user, vip = spec.vip } = spec.postgres.replication;
  if (vip === undefined) return [];
  const address = addresses.find((one) => isInNetwork(one, findEnclosingNetwork(`${vip.address}/${vip.prefix}`)));
  if (address === undefined || listNodeSourceAddresses(spec).some((source) => isInNetwork(address, source))) return [];
  const rule = ` replication,postgres ${user} ${findEnclosingNetwork(address)} `;
  const isAdmitted = access.split('\n').some((line) => line.includes(rule) && line.endsWith('# cfha'));
  return isAdmitted ? [{ code: 'FORMER_ADDRESS_USED', host, address }] : [];
}
