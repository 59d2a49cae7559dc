// Decides when fit standbys replace an unfit one as the synchronous standby. The fit standby joins first, and the unfit one leaves
// afterwards, each in the usual order (standbys.ts). So commits never need fewer confirmations than before.
import type { RuleArguments } from '../../decision.ts';
import { isFitStandby, isUnfit } from '../fitness.ts';
import { isSynchronousNode } from './standby-record.ts';
import { getSyncNames, hasExternalStandbys } from './sync-names.ts';

/** Returns true if `peer` should take the place of the only standby in synchronous_standby_names. */
export function isReplacement(peer: string, context: RuleArguments): boolean {
  const [other, ...more] = getSyncNames(context.snapshot).filter((name) => name !== peer);
  return other !== undefined && more.length === 0 && isUnfit(other, context) && isFitStandby(peer, context);
}

/** Returns true if a standby streams, but commits should wait for others instead. `streaming`: the nodes whose standbys stream. */
export function isSpareStandby(peer: string, streaming: readonly string[], context: RuleArguments): boolean {
  if (!streaming.includes(peer) || hasExternalStandbys(context.call)) return false;
  const quorum = context.call.parameters.synchronous_standbys;
  const names = getSyncNames(context.snapshot);
  const current = names.filter((name) => name !== peer && streaming.includes(name) && isSynchronousNode(name, context));
  const fit = current.filter((name) => isFitStandby(name, context));
  if (isUnfit(peer, context) && fit.length >= Math.max(1, quorum)) return true;
  // If the reason for a replacement ends halfway, the standby that was synchronous first stays.
  return (
    quorum === 0 && current.some((name) => names.indexOf(name) < names.indexOf(peer)) && !isReplacement(peer, context)
  );
}
