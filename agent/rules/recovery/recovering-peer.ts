// Decides what this node waits for while the server of another node recovers.
import { isSynchronousStatus } from '../../../meta/attributes.ts';
import type { RuleArguments } from '../../decision.ts';
import { findPromotedNode } from '../../snapshot.ts';
import { readAttribute } from '../attributes.ts';
import { hasRogueData } from '../election/timeline-record.ts';
import { isEligibleDataStatus } from '../sync/standby-record.ts';
import { isNodeRecovering, isTimeUp } from './progress.ts';
import { listElectionPeers } from '../readers.ts';
import { hasWorkingPrimary } from '../rejoin/lost-primary.ts';

/**
 * Returns a recovering node that may have commits which this node lacks, so that an election must wait. The last
 * primary and a synchronous standby need not wait, nor does a node for which an administrator has accepted any loss.
 */
export function findRecoveringRival(context: RuleArguments): string | undefined {
  const { snapshot, call } = context;
  const readDataStatus = (node: string): string | undefined =>
    readAttribute(snapshot, call, { node, key: 'dataStatus' });
  const own = readDataStatus(call.node);
  const acceptsLoss = readAttribute(snapshot, call, { node: call.node, key: 'acceptLoss' }) === 'all';
  if (own === 'LATEST' || isSynchronousStatus(own) || acceptsLoss) return undefined;
  return listElectionPeers(context).find(
    (node) => isNodeRecovering(node, context) && isEligibleDataStatus(readDataStatus(node), call),
  );
}

/** Returns true if the start needs an answer of the primary, which still recovers. */
export function mustAwaitPrimary(context: RuleArguments): boolean {
  const { snapshot } = context;
  const primary = findPromotedNode(snapshot);
  if (primary === undefined || !hasWorkingPrimary(snapshot)) return false;
  return isNodeRecovering(primary, context) && !isTimeUp(context) && needsPrimary(context);
}

function needsPrimary(context: RuleArguments): boolean {
  const { snapshot } = context;
  return snapshot.lock || hasRogueData(context) || (snapshot.rewinding ?? snapshot.missing) !== undefined;
}
