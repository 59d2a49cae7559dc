// Adds to a snapshot what this node has of the primary's addresses.
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { isOwnAddress } from '../../lib/host/network/own-addresses.ts';
import { parseCib, type Cib } from '../../lib/pacemaker/cib/sections.ts';
import { queryCibArgv } from '../../lib/pacemaker/cib/state.ts';
import { isPlainAddress, listDueAddresses } from '../../lib/pacemaker/placement/due-addresses.ts';
import {
  listPrimaryAddresses,
  type AddressOwner,
  type PrimaryAddress,
} from '../../lib/pacemaker/placement/primary-addresses.ts';
import { timeLeftMs, type ActionContext } from '../context.ts';
import { isReplicated } from '../invocation.ts';
import { needsDueAddresses } from '../rules/addresses.ts';
import type { Snapshot } from '../snapshot.ts';
import type { EarlyAddress } from '../steps.ts';
import { hasClosure } from './closure.ts';
import { findEarlyAddress, placeEarlyAddress } from './early.ts';

const getOwner = ({ call }: ActionContext): AddressOwner => ({
  resource: call.resource,
  masterIp: call.parameters.master_ip,
});

/** A steady monitor only looks for the record of a closure. */
export async function addAddressFacts(
  snapshot: Snapshot,
  cib: Cib | undefined,
  context: ActionContext,
): Promise<Snapshot> {
  const { action, call } = context;
  if (!isReplicated(call)) return snapshot;
  const isClosed = hasClosure(context);
  const isEnding = needsDueAddresses(action, { snapshot, call });
  if (!isClosed && !isEnding && snapshot.postmaster !== undefined) return snapshot;
  if (cib === undefined) return { ...snapshot, addresses: { isClosed, held: undefined } };
  const all = listPrimaryAddresses(cib, getOwner(context));
  const plain = all.filter(isPlainAddress);
  const held = all.map(({ address }) => address).filter(isOwnAddress);
  const due = isEnding ? await queryDueAddresses(plain, context) : [];
  return { ...snapshot, addresses: { isClosed, held, due, early: plain.flatMap(findEarlyAddress) } };
}

/**
 * Reads the CIB again, because the former primary's addresses stop during the promotion. Without that CIB, no address
 * is due.
 */
async function queryDueAddresses(
  plain: readonly PrimaryAddress[],
  context: ActionContext,
): Promise<readonly EarlyAddress[]> {
  if (plain.length === 0 || timeLeftMs(context) < 10_000) return [];
  const result = await context.exec({ argv: queryCibArgv, timeoutMs: 1000 });
  if (result.code !== 0) return [];
  return listDueAddresses(parseCib(result.stdout), getOwner(context), timeOfDayMs()).flatMap(placeEarlyAddress);
}
