// What the reset of connections takes from Pacemaker and Corosync.
import { isSameAddress, normalizeAddress } from '../../../lib/host/network/address.ts';
import { children } from '../../../lib/pacemaker/cib/element.ts';
import { isResourceRunning } from '../../../lib/pacemaker/cib/operations.ts';
import { findNode } from '../../../lib/pacemaker/cib/region-view.ts';
import type { CorosyncConf } from '../../../lib/pacemaker/corosync/conf.ts';
import { createMembersReader } from '../../../lib/pacemaker/corosync/members.ts';
import { readAgentParameters } from '../../../status/facts/agent-parameters.ts';
import { listRegionAddresses, type Region } from '../address/addresses.ts';
import type { ChannelSettings } from './channel.ts';
import type { Endpoint } from './ledger.ts';

export function listEndpoints(region: Region): readonly Endpoint[] {
  const port = readAgentParameters(region.view).pgport;
  return listRegionAddresses(region).map(({ address }) => ({ address: normalizeAddress(address), port }));
}

/**
 * True if Pacemaker runs the address on this member alone. An address that runs on none belongs to the node that is
 * promoted.
 */
export function belongsHere(region: Region, address: string): boolean {
  const vip = listRegionAddresses(region).find((one) => isSameAddress(one.address, address));
  const holders = children(region.cib.status, 'node_state')
    .filter((state) => vip !== undefined && isResourceRunning(state, vip.id))
    .map(({ attributes }) => findNode(region.view, attributes['uname'] ?? ''))
    .filter((one) => one?.online === true);
  const own = findNode(region.view, region.node);
  if (own === undefined || holders.some((one) => one !== own)) return false;
  return holders.length > 0 || own.role === 'Promoted' || own.pendingOperation === 'promote';
}

/**
 * Firewalls admit 5404 to 5412 for Corosync. The links of knet begin at 5405, and the older transports also use the
 * port below.
 */
export function selectPort({ lacksKnet, links = {} }: CorosyncConf): number {
  return lacksKnet === true || Object.values(links).some((link) => link?.['mcastport'] === '5404') ? 5412 : 5404;
}

export function createSettingsReader(node: string): () => ChannelSettings {
  const readMembers = createMembersReader(node);
  return () => {
    const { conf, ...members } = readMembers();
    return { ...members, port: selectPort(conf) };
  };
}
