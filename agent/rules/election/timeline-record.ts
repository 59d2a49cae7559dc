// Records and compares the promotions of all nodes. A record is the node attribute `timeline`. The attribute has the
// timeline that the node's last promotion has started, and the system identifier of the data. A rogue primary is a
// server that runs as a primary without a recorded promotion.
import type { ServerStatus } from '../../../lib/postgres/server/queries.ts';
import type { RuleArguments } from '../../decision.ts';
import type { Reason } from '../../reasons.ts';
import type { Snapshot } from '../../snapshot.ts';
import type { Step } from '../../steps.ts';
import { setAttribute, setOwnAttribute, readAttribute } from '../attributes.ts';
import { mayHaveGivenUpTimeline } from './given-up-mark.ts';

/**
 * Returns the timeline as 8 hexadecimal digits, a hyphen, and the system identifier. With a fixed width, a later
 * timeline also sorts later as text.
 */
export function formatTimelineId({
  timeline,
  systemIdentifier,
}: Pick<ServerStatus, 'timeline' | 'systemIdentifier'>): string {
  return `${timeline.toString(16).toUpperCase().padStart(8, '0')}-${systemIdentifier}`;
}

export type TimelineId = { readonly timeline: string; readonly system: string };

/**
 * Returns the timeline and system identifier from a text that `formatTimelineId` has built; undefined for any other
 * text.
 */
export function parseTimelineId(text: string | undefined): TimelineId | undefined {
  if (text === undefined || !/^[0-9A-F]{8}-\d+$/.test(text)) return undefined;
  return { timeline: text.slice(0, 8), system: text.slice(9) };
}

/**
 * The content of PGSQL.lock if the node has run as a primary that the cluster had not promoted (a rogue). The
 * PGSQL.lock that a regular promotion writes is empty.
 */
export const rogueLockText = 'no promotion\n';

const writeRogueLock: Step = { do: 'write file', file: 'PGSQL.lock', content: rogueLockText };

/**
 * Returns true if the agent has ordered the server of this node to promote. The agent writes PGSQL.lock just before
 * that order.
 */
export function isPromotionOrdered({ lock, rogueLock: isRogue }: Pick<Snapshot, 'lock' | 'rogueLock'>): boolean {
  return lock && isRogue !== true;
}

/** Returns true if a promotion of this node has started. Such a promotion may have changed the timeline of the data. */
export function hasPromotionStarted({ snapshot, call }: RuleArguments): boolean {
  return (
    isPromotionOrdered(snapshot) || readAttribute(snapshot, call, { node: call.node, key: 'promoting' }) !== undefined
  );
}

type RecordedPromotion = TimelineId & { readonly node: string };

/** Returns the last recorded promotion of every node, online or not. */
function listRecordedPromotions({ snapshot, call }: RuleArguments): readonly RecordedPromotion[] {
  return Object.keys(snapshot.cluster?.nodes ?? {})
    .map((node) => {
      const record = parseTimelineId(readAttribute(snapshot, call, { node, key: 'timeline' }));
      return record && { timeline: record.timeline, system: record.system, node };
    })
    .filter((record) => record !== undefined);
}

/** Returns the recorded promotions of the same database system to a later timeline than that of `history`. */
function listLaterPromotions(history: string, context: RuleArguments): readonly RecordedPromotion[] {
  const mine = parseTimelineId(history);
  return listRecordedPromotions(context).filter(
    ({ system, timeline }) => system === mine?.system && timeline > mine.timeline,
  );
}

/** Returns a node that was promoted to a later timeline than that of `history`; undefined if there is none. */
export function findNodePromotedLater(history: string, context: RuleArguments): string | undefined {
  return listLaterPromotions(history, context)[0]?.node;
}

/** Returns a node that was promoted to a later timeline than that of this server; undefined if there is none. */
export function findNodePromotedAfterServer(answer: ServerStatus, context: RuleArguments): string | undefined {
  return findNodePromotedLater(formatTimelineId(answer), context);
}

/**
 * Returns why the timeline or system identifier of this node contradicts the recorded promotions; undefined if nothing
 * contradicts them.
 */
export function findHistoryMismatch(answer: ServerStatus, context: RuleArguments): Reason | undefined {
  const mine = parseTimelineId(formatTimelineId(answer));
  if (mine === undefined) return undefined;
  for (const { node, system, timeline } of listRecordedPromotions(context)) {
    if (system !== mine.system)
      return { code: 'FOREIGN_SYSTEM', mine: mine.system, node, theirs: system, resource: context.call.resource };
    if (timeline > mine.timeline) return { code: 'BEHIND_TIMELINE', mine: mine.timeline, node, theirs: timeline };
  }
  return findRogueTimeline(mine, context);
}

/**
 * Returns a reason if the data are on a timeline that no promotion of the cluster has started. Such data prevent a
 * promotion, because the higher timeline number does not show that this node has more WAL.
 */
function findRogueTimeline(mine: TimelineId, context: RuleArguments): Reason | undefined {
  const { snapshot, call } = context;
  const highest = findHighestTimeline(listRecordedPromotions(context));
  // The last primary (LATEST) is exempt. That node may have been promoted by the pgsql agent, which does not write the
  // attribute `timeline`.
  const isLatest = readAttribute(snapshot, call, { node: call.node, key: 'dataStatus' }) === 'LATEST';
  return highest === undefined || highest >= mine.timeline || isLatest || hasPromotionStarted(context)
    ? undefined
    : { code: 'ROGUE_TIMELINE', mine: mine.timeline, highest };
}

/**
 * Returns true if this node's data may contain writes of a rogue: a primary that the cluster has not promoted. The
 * function also works for a stopped server. Any of three signs is enough. First, PGSQL.lock marks the node as a rogue.
 * Second, standby.signal is missing although the node should be a standby. Third, the timeline in pg_wal is higher than
 * that of every recorded promotion. Data on a timeline that was given up count as a rogue's too.
 */
export function hasRogueData(context: RuleArguments): boolean {
  const { snapshot } = context;
  if (mayHaveGivenUpTimeline(context)) return true;
  if (snapshot.lock) return snapshot.rogueLock === true;
  const highest = findHighestTimeline(listRecordedPromotions(context));
  if (isWalBeyond(highest, snapshot) && !hasPromotionStarted(context)) return true;
  return wasPrimary(snapshot) && isExpectedToBeStandby(highest !== undefined, context);
}

function isWalBeyond(timeline: string | undefined, { walTimeline = 0 }: Snapshot): boolean {
  return timeline !== undefined && parseInt(timeline, 16) < walTimeline;
}

/**
 * Returns true if this node's last role in the cluster was that of a standby. Before the first promotion, and in a
 * partition that has missed that promotion, the CIB has no recorded promotion (`hasRecords` is false). Then only the
 * agent's recovery.conf shows that the node was a standby.
 */
function isExpectedToBeStandby(hasRecords: boolean, { snapshot, call }: RuleArguments): boolean {
  const own = readAttribute(snapshot, call, { node: call.node, key: 'dataStatus' });
  return own !== 'LATEST' && (snapshot.ranAsStandby === true || (hasRecords && own !== undefined));
}

/**
 * Returns the step that records the timeline of a stopped server after a promotion of this node has started. Returns no
 * step if that timeline is already recorded.
 */
export function recordStartedPromotionTimeline(context: RuleArguments): readonly Step[] {
  const { walTimeline: timeline } = context.snapshot;
  const systemIdentifier = listRecordedPromotions(context)[0]?.system;
  return timeline === undefined || systemIdentifier === undefined || !hasPromotionStarted(context)
    ? []
    : recordOwnTimeline(formatTimelineId({ timeline, systemIdentifier }), context);
}

/**
 * Returns true if the data directory is that of a primary, because it lacks standby.signal. A base backup that was
 * never started lacks that file too, and does not count.
 */
function wasPrimary({ standbySignal, freshBackup }: Snapshot): boolean {
  return !standbySignal && freshBackup !== true;
}

/**
 * If this node has run as a primary that the cluster had not promoted (a rogue), returns the step that writes
 * PGSQL.lock. The next start then compares the data with the primary's. Returns no step for any other node, or if the
 * lock says so already.
 */
export function lockRogueData(context: RuleArguments): readonly Step[] {
  return hasRogueData(context) && context.snapshot.rogueLock !== true ? [writeRogueLock] : [];
}

/** Returns the step that writes PGSQL.lock for a rogue primary; none if a lock exists. */
export function lockRoguePrimary({ lock }: Snapshot): readonly Step[] {
  return lock ? [] : [writeRogueLock];
}

function findHighestTimeline(recorded: readonly RecordedPromotion[]): string | undefined {
  return recorded
    .map(({ timeline }) => timeline)
    .toSorted()
    .at(-1);
}

/**
 * Returns the step that records the timeline of a promotion of this node. Returns no step if the attribute `timeline`
 * of any node has the same or a later timeline, or another system identifier.
 */
export function recordOwnTimeline(history: string, context: RuleArguments): readonly Step[] {
  const mine = parseTimelineId(history);
  const isEarlier = ({ system, timeline }: RecordedPromotion) => system === mine?.system && timeline < mine.timeline;
  return listRecordedPromotions(context).every(isEarlier)
    ? setOwnAttribute(context.snapshot, context.call, { key: 'timeline', value: history, must: true })
    : [];
}

/**
 * Returns the steps that delete the attribute `timeline` of each node that was promoted to a later timeline than this
 * server's. Call this function only if this node provably has the WAL of those timelines, or an administrator has
 * accepted their loss.
 */
export function deleteLaterPromotions(answer: ServerStatus, context: RuleArguments): readonly Step[] {
  return listLaterPromotions(formatTimelineId(answer), context).flatMap(({ node }) =>
    setAttribute(context.snapshot, context.call, { node, key: 'timeline', value: undefined, must: true }),
  );
}

/**
 * Returns the step by which a standby records the timeline of the promoted node. That node may still run the pgsql
 * agent, which does not write the attribute `timeline`. This standby streams from that node, so both have the same
 * timeline.
 */
export function recordPrimaryTimeline(
  answer: ServerStatus,
  primary: string | undefined,
  context: RuleArguments,
): readonly Step[] {
  if (primary === undefined) return [];
  const mine = parseTimelineId(formatTimelineId(answer));
  const highest = findHighestTimeline(listRecordedPromotions(context));
  const isNew = mine !== undefined && highest !== undefined && highest < mine.timeline;
  return isNew && answer.walReceiver
    ? setAttribute(context.snapshot, context.call, { node: primary, key: 'timeline', value: formatTimelineId(answer) })
    : [];
}

/**
 * Returns the step that sets this node's attribute `timeline`, if its own promotion has put the data on an unrecorded
 * timeline. The value can be missing because the agent was killed before writing it, or because the attribute was lost.
 * While there is no primary, even an out-of-date standby writes the attribute. Without the attribute, nothing would
 * keep a node on an earlier timeline from being promoted.
 */
export function recordMissingPromotion(answer: ServerStatus, context: RuleArguments): readonly Step[] {
  const mine = parseTimelineId(formatTimelineId(answer));
  const recorded = listRecordedPromotions(context);
  const isEarlier = ({ system, timeline }: RecordedPromotion) => system === mine?.system && timeline < mine.timeline;
  return recorded.length > 0 && recorded.every(isEarlier) && hasPromotionStarted(context)
    ? setOwnAttribute(context.snapshot, context.call, { key: 'timeline', value: formatTimelineId(answer) })
    : [];
}

export const timelineUnrecorded: Reason = {
  code: 'ATTRIBUTE_NOT_WRITTEN',
  attribute: 'the timeline of this primary',
  message:
    'until a monitor records it, no standby is marked as up to date, so none can be promoted. If this repeats, look for crm_attribute in pacemaker.log',
};
