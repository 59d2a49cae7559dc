// Whether commits may start to wait for a standby. The state STREAMING says only that the standby had caught up once.
// The first commit that waits for it must wait until all WAL that it lacks has crossed its link.
import { lagLimits } from '../../../lib/postgres/lag-limits.ts';
import type { StandbySender } from '../../../lib/postgres/server/queries.ts';
import type { RuleArguments } from '../../decision.ts';
import { listPeers } from '../../invocation.ts';
import { getServerStatus, type Snapshot } from '../../snapshot.ts';
import { isUnfit } from '../fitness.ts';
import { isReaderNode } from '../readers.ts';

/**
 * A busy primary is always somewhat ahead. A standby also counts as caught up if it flushes what it lacks within this
 * time.
 */
export const catchUpTestMs = 500;

function findStreamingIn(senders: readonly StandbySender[] = [], name: string): StandbySender | undefined {
  return senders.find((row) => row.applicationName.toLowerCase() === name.toLowerCase() && row.state === 'STREAMING');
}

export function findStreamingSender(name: string, snapshot: Snapshot): StandbySender | undefined {
  return findStreamingIn(getServerStatus(snapshot)?.senders, name);
}

export function hasNearlyAllWal(name: string, snapshot: Snapshot): boolean {
  const written = getServerStatus(snapshot)?.written;
  const flushed = findStreamingSender(name, snapshot)?.flushed;
  if (written === undefined || flushed === undefined) return false;
  const later = findStreamingIn(snapshot.laterSenders, name)?.flushed ?? flushed;
  return written - flushed <= BigInt(lagLimits.becomingSynchronous) || later >= written;
}

export function streamsFarBehind(name: string, snapshot: Snapshot): boolean {
  return findStreamingSender(name, snapshot) !== undefined && !hasNearlyAllWal(name, snapshot);
}

/** Returns true if a standby lags whose lag may decide which standbys commits wait for. */
export function needsCatchUpTest(action: string, context: RuleArguments): boolean {
  const { snapshot, call } = context;
  const { rep_mode: mode, synchronous_standbys: quorum, external_standby_node_list: external } = call.parameters;
  if (mode !== 'sync' || (action !== 'monitor' && action !== 'notify')) return false;
  const names = snapshot.syncNames ?? [];
  const externals = external.split(/\s+/).filter(Boolean);
  const hasPlace = names.length < Math.max(1, quorum) || externals.length > 0;
  const mayReplace = listPeers(call).some((peer) => isUnfit(peer, context));
  return [...listPeers(call), ...externals]
    .filter((name) => streamsFarBehind(name, snapshot) && !isReaderNode(name, context))
    .some((name) => mayReplace || (hasPlace && !names.includes(name)));
}
