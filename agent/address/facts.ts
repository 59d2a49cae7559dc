// Adds to a snapshot what this node has of the primary's addresses.
import { isOwnAddress } from '../../lib/host/network/own-addresses.ts';
import type { Cib } from '../../lib/pacemaker/cib/sections.ts';
import { listPrimaryAddresses } from '../../lib/pacemaker/placement/primary-addresses.ts';
import type { ActionContext } from '../context.ts';
import { isReplicated } from '../invocation.ts';
import type { Snapshot } from '../snapshot.ts';
import { hasClosure } from './closure.ts';

/** A steady monitor only looks for the record of a closure. */
export function addAddressFacts(snapshot: Snapshot, cib: Cib | undefined, context: ActionContext): Snapshot {
  const { action, call } = context;
  if (!isReplicated(call) || action === 'notify') return snapshot;
  const isClosed = hasClosure(context);
  if (!isClosed && snapshot.postmaster !== undefined) return snapshot;
  const owner = { resource: call.resource, masterIp: call.parameters.master_ip };
  const held =
    cib &&
    listPrimaryAddresses(cib, owner)
      .map(({ address }) => address)
      .filter(isOwnAddress);
  return { ...snapshot, addresses: { isClosed, held } };
}
