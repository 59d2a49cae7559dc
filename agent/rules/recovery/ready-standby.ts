// Decides whether a failover could end the outage of a primary that recovers in place.
import { preventsPromotion } from '../../../meta/attributes.ts';
import type { RuleArguments } from '../../decision.ts';
import { listPeers } from '../../invocation.ts';
import { findNode, readAttribute } from '../attributes.ts';
import { isEligibleDataStatus, isSynchronousNode } from '../sync/standby-record.ts';
import { countNeededConfirmations } from '../sync/sync-names.ts';
import { isNodeRecovering } from './progress.ts';
import { isReaderNode } from '../readers.ts';

/** Returns true if enough eligible standbys run for an election without this node. */
export function hasReadyStandby(context: RuleArguments): boolean {
  const { call } = context;
  const voters = listPeers(call).filter((node) => isSynchronousNode(node, context)).length;
  const mayLackCommits =
    call.parameters.synchronous_standbys === 0 ? 0 : voters - countNeededConfirmations(voters, call);
  return (
    listPeers(call).filter((node) => isRunningStandby(node, context) && isEligible(node, context)).length >
    Math.max(0, mayLackCommits)
  );
}

function isRunningStandby(name: string, context: RuleArguments): boolean {
  const node = findNode(context.snapshot, name);
  return node?.online === true && node.role === 'Unpromoted' && !isNodeRecovering(name, context);
}

function isEligible(node: string, { snapshot, call }: RuleArguments): boolean {
  if (isReaderNode(node, { snapshot })) return false;
  const dataStatus = readAttribute(snapshot, call, { node, key: 'dataStatus' }) ?? '';
  const obstacle = readAttribute(snapshot, call, { node, key: 'obstacle' });
  return dataStatus.startsWith('STREAMING|') && isEligibleDataStatus(dataStatus, call) && !preventsPromotion(obstacle);
}
