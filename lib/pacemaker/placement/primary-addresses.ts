// Finds the virtual IPs that may run only on the primary's node. Pure.
import { isAddress, isSameAddress } from '../../host/network/address.ts';
import { children, getElementId, type Element } from '../cib/element.ts';
import type { Cib, Primitive } from '../cib/sections.ts';
import { parseScore } from '../cib/values.ts';
import { isPromotedRole } from '../dialect.ts';
import { getVipAddress, isVirtualIp } from '../layout/region-vips.ts';
import { listConstraintTargetIds, listResources, readEffectiveMeta } from '../layout/resources.ts';

/** `group`: the id of its group, if it has one. `meta` includes what the resource inherits. */
export type PrimaryAddress = Primitive & { readonly address: string; readonly group: string | undefined };

/** `resource`: the id of PostgreSQL. `masterIp`: the address to which its standbys connect. */
export type AddressOwner = { readonly resource: string; readonly masterIp: string };

/** Returns the ids by which a constraint can name PostgreSQL. */
export function listDatabaseIds(cib: Cib, resource: string): readonly string[] {
  return listConstraintTargetIds(listResources(cib).find(({ id }) => id === resource) ?? { id: resource });
}

type Member = { readonly id: string; readonly role: string | undefined };

/** Returns the resources that a colocation names, with or without sets. */
function listMembers(colocation: Element): readonly Member[] {
  const { rsc, 'rsc-role': role, 'with-rsc': other, 'with-rsc-role': otherRole } = colocation.attributes;
  if (rsc !== undefined && other !== undefined)
    return [
      { id: rsc, role },
      { id: other, role: otherRole },
    ];
  return children(colocation, 'resource_set').flatMap((set) =>
    children(set, 'resource_ref').map((one) => ({ id: getElementId(one), role: set.attributes['role'] })),
  );
}

/** Returns the resources that mandatory colocations bind to the primary's node, also by way of each other. */
function listBoundIds(cib: Cib, database: readonly string[]): ReadonlySet<string> {
  const colocations = children(cib.constraints, 'rsc_colocation')
    .filter(({ attributes }) => parseScore(attributes['score'] ?? '') === Infinity && !('node-attribute' in attributes))
    .map(listMembers);
  // A clone runs on other nodes too, so it binds nothing to this one.
  const single = listResources(cib).flatMap((one) => (one.clone ? [] : listConstraintTargetIds(one)));
  const listPartners = (isAnchor: (member: Member) => boolean): readonly string[] =>
    colocations
      .flatMap((all) => (all.some(isAnchor) ? all.map(({ id }) => id) : []))
      .filter((id) => single.includes(id));
  const bound = new Set(listPartners(({ id, role }) => database.includes(id) && isPromotedRole(role)));
  for (const anchor of bound) for (const partner of listPartners(({ id }) => id === anchor)) bound.add(partner);
  return bound;
}

/** Returns the addresses of the primary's clients and standbys. The address for readers is none of them. */
export function listPrimaryAddresses(cib: Cib, { resource, masterIp }: AddressOwner): readonly PrimaryAddress[] {
  const bound = listBoundIds(cib, listDatabaseIds(cib, resource));
  return listResources(cib)
    .filter((one) => one.clone === undefined && isVirtualIp(one) && isAddress(getVipAddress(one)))
    .map((one) => ({
      ...one,
      address: getVipAddress(one),
      group: one.group,
      meta: readEffectiveMeta(one, cib.resourceDefaults),
    }))
    .filter(({ id, group = id, address }) => bound.has(id) || bound.has(group) || isSameAddress(address, masterIp));
}
