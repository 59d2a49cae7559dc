// Finds the virtual IP for clients in a CIB. The primary may have other addresses, such as one for its standbys.
import { isSameAddress } from '../../host/network/address.ts';
import { isPromotedRole } from '../dialect.ts';
import { children, readNvpairs, type Element, type Values } from './element.ts';

export type VirtualIp = { readonly id: string; readonly address: string };

type VipSearchInput = {
  readonly resources: Element | undefined;
  readonly constraints: Element | undefined;
  /** The ids by which constraints can refer to PostgreSQL: those of the resource and of its clone. */
  readonly database: readonly string[];
  /** The agent's parameter master_ip: the address to which standbys connect. */
  readonly masterIp: string;
};

/**
 * Returns the first virtual IP that is colocated with the primary and differs from the agent's parameter master_ip. If there is none,
 * returns the virtual IP whose address is master_ip. That address then serves both clients and standbys. The documentation of ClusterLabs'
 * agent ocf:heartbeat:pgsql calls the clients' address vip-master and the standbys' address vip-rep.
 */
export function findClientVip({ resources, constraints, database, masterIp }: VipSearchInput): VirtualIp | undefined {
  const listed = listVirtualIps(resources, []);
  // An address of `vip.more` has the id of the main one, with a number.
  const isFurther = ({ id }: VirtualIp): boolean =>
    /-\d+$/.test(id) && listed.some((main) => main.id === id.replace(/-\d+$/, ''));
  const all = listed.filter((one) => !isFurther(one));
  const withPrimary = new Set(
    children(constraints, 'rsc_colocation').flatMap((one) => listColocatedWithPrimary(one.attributes, database)),
  );
  const own = all.find(
    ({ address, names }) => !isSameAddress(address, masterIp) && names.some((name) => withPrimary.has(name)),
  );
  const found = own ?? all.find(({ address }) => isSameAddress(address, masterIp));
  return found && { id: found.id, address: found.address };
}

/** Returns every IPaddr2 resource with its id and the ids of the groups and clones that contain it. */
function listVirtualIps(
  owner: Element | undefined,
  around: readonly string[],
): readonly (VirtualIp & { readonly names: readonly string[] })[] {
  return (owner?.children ?? []).flatMap((one) => {
    const id = one.attributes['id'] ?? '';
    const names = [id, ...around];
    const address = readNvpairs(children(one, 'instance_attributes'))['ip'];
    if (one.name !== 'primitive') return listVirtualIps(one, names);
    return one.attributes['type'] === 'IPaddr2' && address !== undefined ? [{ id, address, names }] : [];
  });
}

/**
 * Returns the id of the resource that a colocation constraint places with the primary; none for any other constraint. `database`: the ids
 * of the PostgreSQL resource and of its clone.
 */
export function listColocatedWithPrimary(attributes: Values, database: readonly string[]): readonly string[] {
  const { rsc, 'with-rsc': withRsc = '', 'with-rsc-role': role, score = 'INFINITY' } = attributes;
  const follows = database.includes(withRsc) && isPromotedRole(role) && !score.startsWith('-');
  return follows && rsc !== undefined ? [rsc] : [];
}
