// Finds the virtual IPs that Pacemaker will start as soon as a promotion has ended. Any doubt excludes an address.
// Pure.
import { findAddressFamily } from '../../host/network/address.ts';
import { child, children, descendants, getElementId, readNvpairs, type Element } from '../cib/element.ts';
import { listOperations, findPendingOperation, selectFinishedOperations, sumFailCounts } from '../cib/operations.ts';
import { readMaintenance } from '../cib/pause.ts';
import type { Cib } from '../cib/sections.ts';
import { buildCluster, type ClusterNode } from '../cib/state.ts';
import { isTrue, parseRole, parseScore } from '../cib/values.ts';
import { isPromotedRole } from '../dialect.ts';
import { listDatabaseIds, listPrimaryAddresses, type AddressOwner, type PrimaryAddress } from './primary-addresses.ts';

const plainParameters = ['ip', 'cidr_netmask', 'nic', 'iflabel', 'broadcast'];

/**
 * True for an IPv4 address without special parameters. IPaddr2 then ignores the same address with the prefix 32
 * (`find_interface`).
 */
export function isPlainAddress({ agent, address, attributes }: PrimaryAddress): boolean {
  const prefix = Number(attributes['cidr_netmask']);
  const isPlain = Object.keys(attributes).every((name) => plainParameters.includes(name));
  return (
    agent === 'ocf:heartbeat:IPaddr2' && findAddressFamily(address) === 'ipv4' && isPlain && prefix >= 8 && prefix < 32
  );
}

function isWanted({ meta }: PrimaryAddress): boolean {
  return (
    parseRole(meta['target-role']) !== 'Stopped' && isTrue(meta['is-managed'], true) && !isTrue(meta['maintenance'])
  );
}

function dependsOnlyOn(database: readonly string[], { id, group }: PrimaryAddress, cib: Cib): boolean {
  const references = ['resource_ref', 'obj_ref'].flatMap((name) => descendants(cib.configuration, name));
  const own = (cib.constraints?.children ?? [])
    .map(({ attributes }) => attributes)
    .filter((one) => one['rsc'] === id || one['then'] === id || 'rsc-pattern' in one);
  return (
    group === undefined &&
    !references.map(getElementId).includes(id) &&
    own.some((one) => isPromotedRole(one['with-rsc-role']) && parseScore(one['score']) === Infinity) &&
    own.every((one) => database.includes(one['with-rsc'] ?? one['first'] ?? ''))
  );
}

/** True if a stop or a probe has shown that the node lacks the address. */
function isStoppedOn(state: Element, id: string): boolean {
  const { operation, 'rc-code': code } = selectFinishedOperations(listOperations(state, id)).at(-1) ?? {};
  const transient = readNvpairs(children(child(state, 'transient_attributes'), 'instance_attributes'));
  const isCalm = findPendingOperation(state, id) === undefined && sumFailCounts(transient, id) === 0;
  return isCalm && code === (operation === 'stop' ? '0' : '7');
}

function isAccountedFor({ online, inMembership, expected, attributes }: ClusterNode): boolean {
  return !isTrue(attributes.forever['maintenance']) && (online || (!inMembership && expected === 'down'));
}

/** Returns the plain addresses that run nowhere, and wait for nothing but the promotion. `nowMs`: in ms since 1970. */
export function listDueAddresses(cib: Cib, owner: AddressOwner, nowMs: number): readonly PrimaryAddress[] {
  const { nodes, quorate, fencing } = buildCluster(cib, owner.resource);
  const all = Object.values(nodes);
  if (!quorate || !fencing || readMaintenance(cib.options, nowMs).maintenance || !all.every(isAccountedFor)) return [];
  const states = children(cib.status, 'node_state').filter(
    ({ attributes }) => !all.some(({ name, online }) => !online && name === attributes['uname']),
  );
  const database = listDatabaseIds(cib, owner.resource);
  return listPrimaryAddresses(cib, owner)
    .filter((one) => isPlainAddress(one) && isWanted(one) && dependsOnlyOn(database, one, cib))
    .filter(({ id }) => states.every((state) => isStoppedOn(state, id)));
}
