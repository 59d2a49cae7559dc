// Compares the WAL of all nodes if the node attributes forbid a promotion. When all nodes in node_list run as standbys,
// one node might have the WAL of all others, byte for byte. A promotion of that node loses no commit, whatever its data
// status is. docs/decisions/0013. Readers are not compared.
import { getOwn } from '../../../lib/own-property.ts';
import { compareTimelineHistories, type EarlierTimeline } from '../../../lib/postgres/wal/timeline-history.ts';
import { formatLsn, formatLsnDigits } from '../../../lib/postgres/wal/lsn.ts';
import type { RuleArguments } from '../../decision.ts';
import { getServerStatus, type HistoryComparison, type PublishedHistory } from '../../snapshot.ts';
import type { Step } from '../../steps.ts';
import { findNode, setOwnAttribute, readAttribute } from '../attributes.ts';
import { formatTimelineId, parseTimelineId, findHistoryMismatch, type TimelineId } from './timeline-record.ts';
import { isEligibleDataStatus } from '../sync/standby-record.ts';
import { countsInElection, listElectionPeers } from '../readers.ts';

/**
 * Returns true if the WAL of all nodes must be compared. The comparison is needed if all nodes are standbys without a
 * primary, and the node attributes forbid the promotion of at least one.
 */
export function needsWalComparison(action: string, context: RuleArguments): boolean {
  const { call } = context;
  const isRelevantAction = (action === 'monitor' && !call.probe) || action === 'promote';
  return (
    isRelevantAction &&
    isStandbyWithoutPrimary(context) &&
    countsInElection(call.node, context) &&
    listElectionPeers(context).every((peer) => isPeerStandby(peer, context)) &&
    hasDisqualifyingAttribute(context)
  );
}

/**
 * Returns true if a comparison is possible, and either lacks this node's history or may show that this node has all
 * WAL.
 */
export function isAwaitedByComparison(context: RuleArguments): boolean {
  const { snapshot, call } = context;
  const peers = listElectionPeers(context);
  if (peers.length === 0 || !peers.every((peer) => isPeerStandby(peer, context))) return false;
  const own = parsePublishedHistory(readAttribute(snapshot, call, { node: call.node, key: 'lineage' }));
  if (own === undefined) return true;
  const others = Object.values(readPublishedHistories(context));
  const isWithin = ({ lineage }: PublishedHistory) =>
    compareTimelineHistories(lineage, own.lineage).relation === 'within';
  return others.length === peers.length && others.every(isWithin);
}

function isStandbyWithoutPrimary({ snapshot, call }: RuleArguments): boolean {
  const answer = getServerStatus(snapshot);
  return answer?.inRecovery === true && !answer.walReceiver && listElectionPeers({ snapshot, call }).length > 0;
}

function isPeerStandby(peer: string, { snapshot }: RuleArguments): boolean {
  const node = findNode(snapshot, peer);
  return node?.online === true && node.role === 'Unpromoted';
}

/**
 * Returns true if the attributes `data-status` or `timeline` forbid a node's promotion, or if another node has started
 * the comparison.
 */
function hasDisqualifyingAttribute(context: RuleArguments): boolean {
  const { snapshot, call } = context;
  const answer = getServerStatus(snapshot);
  const isOutOfDate = (node: string): boolean =>
    !isEligibleDataStatus(readAttribute(snapshot, call, { node, key: 'dataStatus' }), call);
  const hasPublishedHistory = (node: string): boolean =>
    readAttribute(snapshot, call, { node, key: 'lineage' }) !== undefined;
  return (
    [call.node, ...listElectionPeers(context)].some(isOutOfDate) ||
    listElectionPeers(context).some(hasPublishedHistory) ||
    (answer !== undefined && findHistoryMismatch(answer, context) !== undefined)
  );
}

/**
 * Returns the value of the attribute `lineage`: timeline and system identifier, end of WAL, checksum, and earlier
 * timelines.
 */
export function formatPublishedHistory({ lineage, sum }: PublishedHistory): string {
  const { timeline, systemId, end, ancestors } = lineage;
  const earlier = ancestors.map((branch) => `${branch.timeline}:${formatLsnDigits(branch.until)}`).join(',');
  return `${formatTimelineId({ timeline, systemIdentifier: systemId })} ${formatLsnDigits(end)} ${sum ?? '-'} ${earlier === '' ? '-' : earlier}`;
}

const publishedHistoryPattern = /^(?<id>\S+) (?<end>[0-9A-F]{16}) (?<sum>[0-9a-f]+|-) (?<earlier>\S+)$/;

type PublishedHistoryParts = Readonly<Record<'id' | 'end' | 'sum' | 'earlier', string>>;
type AncestorTimelineParts = Readonly<Record<'timeline' | 'until', string>>;

/** Returns the content of the attribute `lineage`; undefined if it is missing or invalid. */
export function parsePublishedHistory(text: string | undefined): PublishedHistory | undefined {
  const parts = publishedHistoryPattern.exec(text ?? '')?.groups as PublishedHistoryParts | undefined;
  const history = parseTimelineId(parts?.id);
  return parts === undefined || history === undefined ? undefined : buildPublishedHistory(parts, history);
}

function buildPublishedHistory(
  { end, sum, earlier }: PublishedHistoryParts,
  { timeline: id, system: systemId }: TimelineId,
): PublishedHistory | undefined {
  const ancestors = earlier === '-' ? [] : earlier.split(',').map(parseAncestorTimeline);
  if (!areAllAncestorsValid(ancestors)) return undefined;
  const lineage = { systemId, timeline: parseInt(id, 16), end: BigInt(`0x${end}`), ancestors };
  return { lineage, sum: sum === '-' ? undefined : sum };
}

function areAllAncestorsValid(
  branches: readonly (EarlierTimeline | undefined)[],
): branches is readonly EarlierTimeline[] {
  return !branches.includes(undefined);
}

function parseAncestorTimeline(text: string): EarlierTimeline | undefined {
  const parts = /^(?<timeline>\d{1,10}):(?<until>[0-9A-F]{16})$/.exec(text)?.groups as
    AncestorTimelineParts | undefined;
  return parts && { timeline: Number(parts.timeline), until: BigInt(`0x${parts.until}`) };
}

/** Returns the timeline histories that the other nodes have published, by the name of the node. */
export function readPublishedHistories({ snapshot, call }: RuleArguments): Readonly<Record<string, PublishedHistory>> {
  const found = listElectionPeers({ snapshot, call }).flatMap((node): [string, PublishedHistory][] => {
    const published = parsePublishedHistory(readAttribute(snapshot, call, { node, key: 'lineage' }));
    return published === undefined ? [] : [[node, published]];
  });
  return Object.fromEntries(found);
}

/**
 * Returns the step that publishes the timeline history of this node during a comparison of WAL. Without a comparison,
 * the step deletes the published history.
 */
export function publishHistory({ snapshot, call }: RuleArguments): readonly Step[] {
  const { comparison } = snapshot;
  return setOwnAttribute(snapshot, call, { key: 'lineage', value: comparison && formatPublishedHistory(comparison) });
}

/**
 * Returns what a promotion of this node would lose, one text for each node with more WAL; undefined if not all nodes
 * have been compared.
 */
export function findPromotionLosses(context: RuleArguments): readonly string[] | undefined {
  const { comparison } = context.snapshot;
  const others = Object.entries(readPublishedHistories(context));
  if (comparison === undefined || others.length < listElectionPeers(context).length) return undefined;
  return others.flatMap(([node, other]) => {
    const loss = describeNodeWalLoss(node, other, comparison);
    return loss === undefined ? [] : [loss];
  });
}

/** Returns true if every node in node_list has been compared, and none has WAL that this node lacks. */
export function hasAllPeerWal(context: RuleArguments): boolean {
  return findPromotionLosses(context)?.length === 0;
}

/** Describes the WAL of `node` that this node lacks; undefined if this node has all of it. */
function describeNodeWalLoss(
  node: string,
  { lineage: other, sum }: PublishedHistory,
  comparison: HistoryComparison,
): string | undefined {
  const own = comparison.lineage;
  const found = compareTimelineHistories(other, own);
  const bytesAfter = (from: bigint): string => `${other.end - from} bytes of ${node} after ${formatLsn(from)}`;
  switch (found.relation) {
    case 'unrelated':
      return `all data of ${node}, which has no timeline in common with this node`;
    case 'ahead':
      return bytesAfter(own.end);
    case 'diverged':
      return bytesAfter(found.fork);
    case 'within':
      if (sum !== undefined && getOwn(comparison.sums, node) === sum) return undefined;
      return `what ${node} wrote after an unknown point before ${formatLsn(other.end)}: its WAL differs from this node's, or is missing for the comparison`;
  }
}
