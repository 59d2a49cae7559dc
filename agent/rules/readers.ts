// Which nodes are readers, and which count in an election. A node's role may change at any moment, and CIB copies may
// disagree about it. So no commit depends on the role: the primary records a reader as out, in the same order as a lost
// standby (sync/standbys.ts).
import { isReader } from '../../lib/pacemaker/node-roles.ts';
import { isSynchronousStatus } from '../../meta/attributes.ts';
import type { RuleArguments } from '../decision.ts';
import { listPeers } from '../invocation.ts';
import { findNode, readAttribute } from './attributes.ts';

export function isReaderNode(node: string, { snapshot }: Pick<RuleArguments, 'snapshot'>): boolean {
  return isReader(findNode(snapshot, node));
}

/**
 * Returns false for a reader. But a node that has just become one may be alone with an acknowledged commit. Until the
 * primary has recorded it as out, its WAL counts, although the node cannot win.
 */
export function countsInElection(node: string, { snapshot, call }: RuleArguments): boolean {
  if (!isReaderNode(node, { snapshot })) return true;
  const dataStatus = readAttribute(snapshot, call, { node, key: 'dataStatus' });
  return dataStatus === 'LATEST' || isSynchronousStatus(dataStatus);
}

/** Returns the other nodes whose WAL counts in an election. */
export function listElectionPeers(context: RuleArguments): readonly string[] {
  return listPeers(context.call).filter((node) => countsInElection(node, context));
}
