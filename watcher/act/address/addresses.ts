// The virtual IPs of a region, and the node on which each one rests. Pure.
import { isAddress, isSameAddress } from '../../../lib/host/network/address.ts';
import { children } from '../../../lib/pacemaker/cib/element.ts';
import { findPendingOperation, hasFailed, isResourceRunning } from '../../../lib/pacemaker/cib/operations.ts';
import { findNode, type NodeView, type View } from '../../../lib/pacemaker/cib/region-view.ts';
import { listConstraints } from '../../../lib/pacemaker/layout/constraints.ts';
import { getVipAddress, listColocatedWithPrimary } from '../../../lib/pacemaker/layout/region-vips.ts';
import type { Cib, Primitive } from '../../../lib/pacemaker/cib/sections.ts';
import { isTrue } from '../../../lib/pacemaker/cib/values.ts';
import {
  listConstraintTargetIds,
  listResources,
  readEffectiveMeta,
  type PlacedResource,
} from '../../../lib/pacemaker/layout/resources.ts';
import { isUnmanaged } from '../../../status/judge/cluster/storage-rules.ts';

export type Region = { readonly cib: Cib; readonly view: View; readonly node: string };

/** `meta` includes what the resource inherits. */
export type RegionAddress = Primitive & { readonly address: string };

/**
 * With `lvs_support` every node has the address on purpose. The watcher does not see into another network namespace.
 */
function isPlainAddress({ agent, address, attributes }: RegionAddress): boolean {
  const isShared = isTrue(attributes['lvs_support']) || isTrue(attributes['lvs_ipv6_addrlabel']);
  return agent.endsWith(':IPaddr2') && isAddress(address) && !isShared && attributes['network_namespace'] === undefined;
}

/** Returns the addresses that follow the primary, and the one for readers. A cloned address is none of them. */
export function listRegionAddresses({ cib, view }: Region): readonly RegionAddress[] {
  const colocated = listColocatedWithPrimary(listConstraints(cib), [view.resource, view.clone]);
  const ids = new Set([...colocated, view.readersVip?.id]);
  const isOfRegion = (one: PlacedResource): boolean =>
    listConstraintTargetIds(one).some((id) => ids.has(id)) ||
    isSameAddress(getVipAddress(one), view.parameters['master_ip'] ?? '');
  return listResources(cib)
    .filter((one) => one.clone === undefined && isOfRegion(one))
    .map((one) => ({ ...one, address: getVipAddress(one), meta: readEffectiveMeta(one, cib.resourceDefaults) }))
    .filter(isPlainAddress);
}

/** Returns the resource of `vip.address`. */
export function findMainAddress(region: Region): RegionAddress | undefined {
  return listRegionAddresses(region).find(({ id }) => id === region.view.vip?.id);
}

export function isAddressRunning({ cib }: Region, { id }: RegionAddress): boolean {
  return children(cib.status, 'node_state').some((state) => isResourceRunning(state, id));
}

/** True if this node is a member with quorum, and Pacemaker manages PostgreSQL and the address on every node. */
export function isAddressManaged({ view, node }: Region, { meta }: RegionAddress): boolean {
  const isPaused = view.nodes.some((one) => isUnmanaged(view, one) || isUnmanaged({ ...view, meta }, one));
  return view.quorate && findNode(view, node)?.online === true && !isPaused;
}

const mayMoveAddress = ({ lost, pendingOperation, role, failing }: NodeView): boolean =>
  lost === true || pendingOperation === 'promote' || pendingOperation === 'demote' || (role === 'Promoted' && failing);

/**
 * Returns the only node on which Pacemaker runs the address; undefined while the address may move, or is not managed.
 */
export function findSettledHolder(region: Region, vip: RegionAddress): NodeView | undefined {
  const states = children(region.cib.status, 'node_state');
  const isChanging = states.some((one) => findPendingOperation(one, vip.id) !== undefined || hasFailed(one, vip.id));
  if (isChanging || region.view.nodes.some(mayMoveAddress) || !isAddressManaged(region, vip)) return undefined;
  const holders = states
    .filter((state) => isResourceRunning(state, vip.id))
    .map(({ attributes }) => findNode(region.view, attributes['uname'] ?? ''));
  return holders.length === 1 && holders[0]?.online === true ? holders[0] : undefined;
}

/** Returns the other node on which an address rests. The same address on this node is then a second copy. */
export function findOtherHolder(region: Region, address: string): string | undefined {
  const vip = listRegionAddresses(region).find((one) => one.address === address);
  const holder = vip && findSettledHolder(region, vip);
  return holder === findNode(region.view, region.node) ? undefined : holder?.name;
}
