// Calculates which WAL a promotion would lose, from the LSNs and timelines that the nodes have published in their node
// attributes.
import { isEligibleDataStatus } from '../../../agent/rules/sync/standby-record.ts';
import { parsePublishedHistory } from '../../../agent/rules/election/wal-completeness.ts';
import { parseTimelineId } from '../../../agent/rules/election/timeline-record.ts';
import { compareTimelineHistories, type TimelineHistory } from '../../../lib/postgres/wal/timeline-history.ts';
import { formatLsn } from '../../../lib/postgres/wal/lsn.ts';
import { readAgentParameters } from '../../facts/agent-parameters.ts';
import { getAttribute, type NodeView, type View } from '../../../lib/pacemaker/cib/region-view.ts';
import { listPromotableNodes } from '../../../lib/pacemaker/standbys.ts';

/** The end of a node's WAL. `timeline`: 8 hexadecimal digits. */
type PublishedLsn = { readonly position: bigint; readonly timeline: string | undefined };

/**
 * Returns the highest LSN in the node's attributes. A node publishes its LSN while it is a standby without a primary,
 * and when it is demoted.
 */
export function readPublishedLsn(view: View, node: NodeView): PublishedLsn | undefined {
  const received = parsePublishedLsn(getAttribute(view, node, 'xlogLoc'));
  const handedOver = parsePublishedLsn(getAttribute(view, node, 'handover'));
  const timelines = [
    parseTimeline(getAttribute(view, node, 'history')),
    handedOver === undefined ? undefined : parseTimeline(getAttribute(view, node, 'timeline')),
  ];
  const [timeline] = timelines
    .filter((one) => one !== undefined)
    .toSorted()
    .reverse();
  const positions = [received, handedOver].filter((one) => one !== undefined);
  if (positions.length === 0) return undefined;
  return { position: positions.reduce((a, b) => (a > b ? a : b)), timeline };
}

function parsePublishedLsn(text: string | undefined): bigint | undefined {
  return /^[0-9A-F]{16}$/.test(text ?? '') ? BigInt(`0x${text ?? ''}`) : undefined;
}

function parseTimeline(text: string | undefined): string | undefined {
  return parseTimelineId(text)?.timeline;
}

/**
 * True if the node's data-status attribute permits a promotion. That holds for the last primary, a synchronous standby,
 * and a node without the attribute. With rep_mode=async it also holds for a streaming standby, which might lack the
 * latest commits.
 */
export function isRecordedEligible(view: View, node: NodeView | undefined): boolean {
  return isEligibleDataStatus(getAttribute(view, node, 'dataStatus'), { parameters: readAgentParameters(view) });
}

/** Returns a message for each other node that has or might have WAL that `node` lacks. */
export function listPossibleLosses(view: View, node: NodeView): readonly string[] {
  const own = readPublishedLsn(view, node);
  return view.nodes
    .filter((other) => other !== node)
    .flatMap((other) => describeWalOnlyOnOtherNode(view, other, { node, own }));
}

type PromotionTarget = { readonly node: NodeView; readonly own: PublishedLsn | undefined };

function describeWalOnlyOnOtherNode(view: View, other: NodeView, { node, own }: PromotionTarget): readonly string[] {
  // The data-status attributes may permit the promotion of `node` and mark `other` as out of date. In that case a
  // primary has continued without `other`, and no WAL of `other` counts as lost.
  if (isRecordedEligible(view, node) && !isRecordedEligible(view, other)) return [];
  if (!other.online) return [`${other.name} is offline, and its WAL is unknown`];
  const [ours, theirs] = [node, other].map((one) => parsePublishedHistory(getAttribute(view, one, 'lineage')));
  if (ours !== undefined && theirs !== undefined)
    return describeLossByHistory(other.name, theirs.lineage, ours.lineage);
  return describeLossByLsn(view, other, { node, own });
}

function describeLossByLsn(view: View, other: NodeView, { node, own }: PromotionTarget): readonly string[] {
  const theirs = readPublishedLsn(view, other);
  if (theirs === undefined) return other.role === undefined ? [describeUnknownWal(view, other)] : [];
  if (own === undefined)
    return [`${other.name} has WAL up to ${formatLsn(theirs.position)}; ${node.name} has published no LSN`];
  return describeMissingWal(other, theirs, own);
}

/**
 * Describes the WAL that only the node `name` has, by comparing its timeline history with that of the node to promote.
 */
function describeLossByHistory(name: string, theirs: TimelineHistory, own: TimelineHistory): readonly string[] {
  const found = compareTimelineHistories(theirs, own);
  const after = (from: bigint) => [`${(theirs.end - from).toString()} bytes of ${name} after ${formatLsn(from)}`];
  if (found.relation === 'within') return [];
  if (found.relation === 'unrelated') return [`all data of ${name}: it has no timeline in common with this node`];
  return after(found.relation === 'ahead' ? own.end : found.fork);
}

function describeUnknownWal(view: View, { name, attributes }: NodeView): string {
  return `PostgreSQL does not run on ${name}, which has published no LSN${attributes[`${view.resource}-data-status`] === 'LATEST' ? ': it was the last primary' : ''}`;
}

/**
 * Describes the WAL of the node `name` that is missing on the node to promote. LSNs are comparable only on the same
 * timeline.
 */
function describeMissingWal({ name }: NodeView, theirs: PublishedLsn, own: PublishedLsn): readonly string[] {
  if (theirs.timeline !== undefined && own.timeline !== undefined && theirs.timeline !== own.timeline)
    return [
      `the WAL of ${name} on timeline ${formatTimeline(theirs.timeline)} after its divergence from timeline ${formatTimeline(own.timeline)}, up to ${formatLsn(theirs.position)}`,
    ];
  const bytes = theirs.position - own.position;
  return bytes > 0n ? [`${bytes.toString()} bytes of ${name} after ${formatLsn(own.position)}`] : [];
}

function formatTimeline(timeline: string): string {
  return parseInt(timeline, 16).toString();
}

/** Returns a message for each running standby, with the WAL that its promotion would lose. */
export function listCandidateLosses(view: View): readonly string[] {
  return listPromotableNodes(view)
    .filter(({ online, role }) => online && role === 'Unpromoted')
    .map((node) => `${node.name}: ${formatLosses(listPossibleLosses(view, node))}`);
}

export function formatLosses(lost: readonly string[]): string {
  return lost.length === 0 ? 'no loss is known' : `lost: ${lost.join('; ')}`;
}
