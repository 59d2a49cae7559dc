// Derives the region-file keys `nodes` and `quorum` from the corosync.conf of a running cluster.
import { findAddressFamily } from '../lib/host/network/address.ts';
import type { Reader, Readers } from '../lib/pacemaker/node-roles.ts';
import type { RunningCluster } from '../region/cluster-facts.ts';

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
