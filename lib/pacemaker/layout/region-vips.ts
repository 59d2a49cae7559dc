// Finds the virtual IPs of clients and standbys among the resources of a CIB. Pure.
import { isSameAddress } from '../../host/network/address.ts';
import type { Values } from '../cib/element.ts';
import { isPromotedRole } from '../dialect.ts';
import { listConstraintTargetIds, type PlacedResource } from './resources.ts';

export type VirtualIp = { readonly id: string; readonly address: string };

/** On Linux, the agent IPaddr runs IPaddr2. */
export const isVirtualIp = ({ agent }: { readonly agent: string }): boolean => /(^|:)IPaddr2?$/.test(agent);

export const getVipAddress = ({ attributes }: { readonly attributes: Values }): string => attributes['ip'] ?? '';

/**
 * `clients`: the first virtual IP that is colocated with the primary, alone or by its group, and is not the agent's
 * master_ip. Without one, master_ip serves clients too. `standbys`: master_ip, if it is separate. The guides to pgsql
 * call these two vip-master and vip-rep.
 */
export function findRegionVips<Resource extends PlacedResource>(
  database: PlacedResource,
  resources: readonly Resource[],
  constraints: readonly Values[],
): Readonly<Record<'clients' | 'standbys', Resource | undefined>> {
  const listed = resources.filter((one) => isVirtualIp(one) && getVipAddress(one) !== '');
  // An address of `vip.more` has the id of the main one, with a number.
  const isFurther = ({ id }: Resource): boolean =>
    /-\d+$/.test(id) && listed.some((main) => main.id === id.replace(/-\d+$/, ''));
  const withPrimary = listColocatedWithPrimary(constraints, listConstraintTargetIds(database));
  const masterIp = listed.find((one) => isSameAddress(getVipAddress(one), database.attributes['master_ip'] ?? ''));
  const own = listed.find(
    (one) => one !== masterIp && !isFurther(one) && listConstraintTargetIds(one).some((id) => withPrimary.includes(id)),
  );
  return { clients: own ?? masterIp, standbys: own && masterIp };
}

/**
 * Returns the ids of the resources that colocations place with the primary. `database`: the ids of PostgreSQL and of
 * its clone.
 */
export function listColocatedWithPrimary(
  constraints: readonly Values[],
  database: readonly string[],
): readonly string[] {
  return constraints.flatMap(({ rsc = '', 'with-rsc': leader = '', 'with-rsc-role': role, score = 'INFINITY' }) =>
    database.includes(leader) && isPromotedRole(role) && !score.startsWith('-') ? rsc : [],
  );
}
