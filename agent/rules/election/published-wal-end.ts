// Publishes the end of WAL (position) of each standby in the node attribute `xlog-loc` while there is no primary. Also
// reads the values that the other nodes have published.
import { formatLsnDigits, selectLaterLsn } from '../../../lib/postgres/wal/lsn.ts';
import type { ServerStatus } from '../../../lib/postgres/server/queries.ts';
import type { AgentCall } from '../../invocation.ts';
import type { RuleArguments } from '../../decision.ts';
import type { Snapshot } from '../../snapshot.ts';
import type { Step } from '../../steps.ts';
import { findNode, setOwnAttribute, readAttribute } from '../attributes.ts';
import { findNodePromotedLater } from './timeline-record.ts';

/**
 * Returns the end of WAL of this server as 16 hexadecimal digits. A standby's position is the end of received or of
 * replayed WAL, whichever is later.
 */
export function formatWalEnd(answer: ServerStatus): string | undefined {
  const lsn = answer.written ?? selectLaterLsn(answer.received, answer.replayed);
  return lsn === undefined ? undefined : formatLsnDigits(lsn);
}

/**
 * Returns the end of WAL that another node has published in this election; undefined if that node has published none.
 * The value of an offline node is ignored, because Pacemaker 3.0.2 and later keeps the attribute when the node is lost.
 * A value is ignored too if its timeline is older than the last promotion, and Pacemaker runs no instance on that node.
 */
export function readPublishedPosition(node: string, context: RuleArguments): string | undefined {
  const { snapshot, call } = context;
  const found = findNode(snapshot, node);
  if (found?.online !== true) return undefined;
  const history = readAttribute(snapshot, call, { node, key: 'history' });
  const isOld =
    found.role === undefined && history !== undefined && findNodePromotedLater(history, context) !== undefined;
  return isOld ? undefined : readAttribute(snapshot, call, { node, key: 'xlogLoc' });
}

/** Returns the steps that delete the end of WAL that this node has published, because more WAL may arrive. */
export function deletePublishedPosition(snapshot: Snapshot, call: AgentCall): readonly Step[] {
  return [
    ...setOwnAttribute(snapshot, call, { key: 'xlogLoc', value: undefined }),
    ...setOwnAttribute(snapshot, call, { key: 'history', value: undefined }),
    ...setOwnAttribute(snapshot, call, { key: 'lineage', value: undefined }),
  ];
}
