// Builds the history of a region from its logged events: failovers, switchovers, fencings, rejoins, and the agent's
// refusals to start or promote. Pure.
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import { asyncmonFailureExplanation } from '../../meta/watcher.ts';
import { findLoss, findProtection } from './loss.ts';
import type { LoggedEvent } from './signs.ts';
import { type PhaseName, type Phase, type HistoryEntry, automaticInitiator } from './entry.ts';
import { findMessageEntries, findStandbyFailures } from './message-entries.ts';
import { findStandaloneFencings } from './fencing-entries.ts';

/** The longest time from an administrator's confirmation of a plan to the role change that the plan causes. */
const maxConfirmationAgeMs = 600_000;
/** The longest time between Corosync's first report of an unreachable node and the new membership without that node. */
const maxMembershipDelayMs = 30_000;

/** Returns the entries of the history in order of time. */
export function findHistoryEntries(events: readonly LoggedEvent[]): readonly HistoryEntry[] {
  const promotions = events.flatMap((event) =>
    event.kind === 'promoted' ? [{ node: event.node, atMs: event.atMs }] : [],
  );
  const changes = promotions.map((promotion, n) => {
    const before = promotions[n - 1];
    const after = promotions[n + 1];
    const during = events.filter(({ atMs }) => atMs > (before?.atMs ?? -Infinity) && atMs <= promotion.atMs);
    const later = events.filter(({ atMs }) => atMs > promotion.atMs && atMs <= (after?.atMs ?? Infinity));
    return buildPromotionEntry(promotion, { ...findFormerPrimary(before?.node, during), later }, events);
  });
  const others = [
    ...findStandaloneFencings(events, changes),
    ...findMessageEntries(events),
    ...findStandbyFailures(events),
  ];
  return [...changes, ...others].toSorted((a, b) => a.atMs - b.atMs);
}

type Promotion = { readonly node: string; readonly atMs: number };
type EventsAroundPromotion = {
  /** The previous primary; undefined if the logs do not reach back that far. */
  readonly from: string | undefined;
  /** `during`: the logged events since the previous promotion. `later`: the logged events until the next promotion. */
  readonly during: readonly LoggedEvent[];
  readonly later: readonly LoggedEvent[];
};

/**
 * Returns the primary before a promotion, and the events that were logged while that node was the primary. A node's
 * logs lack the promotions that happened while the node was offline. So `from`, the node of the previous logged
 * promotion, can be outdated. A later `found primary` event, which a node logs when it returns, then replaces `from`.
 */
function findFormerPrimary(
  from: string | undefined,
  during: readonly LoggedEvent[],
): Omit<EventsAroundPromotion, 'later'> {
  const at = during.findLastIndex(({ kind }) => kind === 'found primary');
  const found = during[at];
  return found?.kind === 'found primary' && !isSameNode(found.node, from ?? '')
    ? { from: found.node, during: during.slice(at) }
    : { from, during };
}

/**
 * Returns the history entry for one promotion: a failover, a switchover, a restart of the primary, or the start of the
 * region.
 */
function buildPromotionEntry(
  promotion: Promotion,
  around: EventsAroundPromotion,
  all: readonly LoggedEvent[],
): HistoryEntry {
  const { node, atMs } = promotion;
  const address = around.later.find((event) => event.kind === 'address' && isSameNode(event.node, node))?.atMs;
  const trigger = findRoleLossCause(around);
  if (around.from === undefined || trigger === undefined) {
    const phases = measurePhases([
      ['promoted', atMs],
      ['address', address],
    ]);
    return { kind: 'start', atMs, node, cause: 'the region was started', by: automaticInitiator, phases };
  }
  const phases = measurePhases([
    ...findOutageStartPhases(around, trigger),
    ...findFormerPrimaryPhases(around, trigger),
    ['promoted', atMs],
    ['address', address],
  ]);
  const { beganMs, isPlanned, cause } = trigger;
  const by = findManualFailoverInitiator(around.during, beganMs) ?? trigger.by;
  const common = { atMs: beganMs, node, from: around.from, cause, by, isPlanned, phases };
  if (isSameNode(around.from, node)) return { kind: 'restart', ...common };
  const loss = findLoss(node, around.from, {
    ...around,
    untilReturn: listUntilReturn(all, around, atMs),
    isPlanned,
    protection: findProtection(all, beganMs, atMs),
  });
  return { ...common, loss, ...(isPlanned ? classifyPlannedChange(node, around) : { kind: 'failover' }) };
}

/** Returns the events after a promotion, beyond further promotions if the former primary has not returned by then. */
function listUntilReturn(
  all: readonly LoggedEvent[],
  { from = '', later }: EventsAroundPromotion,
  promotedMs: number,
): readonly LoggedEvent[] {
  const after = all.filter(({ atMs }) => atMs > promotedMs);
  const end = after.findIndex(
    (one) => (one.kind === 'streaming' || one.kind === 'promoted') && isSameNode(one.node, from),
  );
  return end < 0 ? after : after.slice(0, Math.max(end, later.length));
}

/** A node that was shut down, and has not streamed since, has taken the role from no running primary. */
function classifyPlannedChange(
  node: string,
  { during }: EventsAroundPromotion,
): Pick<HistoryEntry, 'kind'> & { readonly cause?: string } {
  const own = during.filter((event) => 'node' in event && isSameNode(event.node, node));
  return findLastEventMs(own, 'shut down') > findLastEventMs(own, 'streaming')
    ? { kind: 'start', cause: `the region was shut down, and started again on ${node}` }
    : { kind: 'switchover' };
}

/**
 * Returns the administrator who ran `cfha failover` after `endMs`, when the previous primary lost its role; undefined
 * if there is none.
 */
function findManualFailoverInitiator(during: readonly LoggedEvent[], endMs: number): string | undefined {
  const request = findConfirmedPlan(during, Infinity);
  return request !== undefined && request.beganMs > endMs ? request.by : undefined;
}

type PhaseWithOptionalTime = readonly [phase: PhaseName, atMs: number | undefined];

/**
 * The longest time that the cluster needs to detect a frozen primary. If the last commit precedes the detection by more
 * than this time, the database was merely idle. The outage then did not start at that commit.
 */
const maxDetectionMs = 180_000;

/**
 * Returns the first phases of the write outage. In a switchover, the outage starts later than the administrator's
 * request, because clients can write until the old primary stops.
 */
function findOutageStartPhases(
  events: EventsAroundPromotion,
  { beganMs, isPlanned }: Trigger,
): readonly PhaseWithOptionalTime[] {
  const writtenMs = findLastEventMs(events.during, 'last write');
  const stoppingMs = findStoppingMs(events, beganMs);
  // If no cfha command has logged a request, `beganMs` is the time of the first logged event, which can be the finished
  // demotion. PostgreSQL stops before that event, so the outage can start before `beganMs`.
  if (isPlanned && beganMs - stoppingMs < maxConfirmationAgeMs)
    return [writtenMs >= Math.min(beganMs, stoppingMs) ? ['last write', writtenMs] : ['stopping', stoppingMs]];
  if (writtenMs >= beganMs) return [['last write', writtenMs]];
  const isWriteRecent = !isPlanned && beganMs - writtenMs <= maxDetectionMs;
  return [
    ['last write', isWriteRecent ? writtenMs : undefined],
    ['noticed', beganMs],
  ];
}

/**
 * Returns when the former primary withdrew its promotion score before its demotion; -Infinity if that is not logged.
 * Later withdrawals, during a restart of the cluster, do not start the outage.
 */
function findStoppingMs(events: EventsAroundPromotion, beganMs: number): number {
  const own = listFormerPrimaryEvents(events);
  const demotedMs = own.find(({ kind, atMs }) => kind === 'demoted' && atMs >= beganMs)?.atMs ?? Infinity;
  const untilDemotion = own.filter(({ atMs }) => atMs <= demotedMs);
  return findLastEventMs(untilDemotion, 'stopping');
}

const listFormerPrimaryEvents = ({ from, during }: EventsAroundPromotion): readonly LoggedEvent[] =>
  during.filter((event) => 'node' in event && isSameNode(event.node, from ?? ''));

/** Returns the time of the last logged event of a kind; -Infinity if there is none. */
const findLastEventMs = (events: readonly LoggedEvent[], wanted: LoggedEvent['kind']): number =>
  events.findLast(({ kind }) => kind === wanted)?.atMs ?? -Infinity;

/** Returns when the former primary left the membership, was fenced and was demoted. */
function findFormerPrimaryPhases(
  events: EventsAroundPromotion,
  { beganMs }: Trigger,
): readonly PhaseWithOptionalTime[] {
  const own = listFormerPrimaryEvents(events).filter(({ atMs }) => atMs >= beganMs);
  const timeOf = (kind: LoggedEvent['kind']) =>
    own.find((event) => event.kind === kind && !('ok' in event && !event.ok))?.atMs;
  return [
    ['membership', timeOf('lost')],
    ['fenced', timeOf('fenced')],
    ['demoted', timeOf('demoted')],
  ];
}

/** What made the previous primary lose its role, when, and who initiated that. */
type Trigger = { readonly beganMs: number; readonly isPlanned: boolean; readonly cause: string; readonly by: string };

/**
 * Returns why the previous primary lost its role: an administrator's request, or the first logged failure, shutdown or
 * demotion.
 */
function findRoleLossCause({ from = '', during }: EventsAroundPromotion): Trigger | undefined {
  const own = findRoleLossEvent(
    removeFalseNodeLosses(during).filter((event) => 'node' in event && isSameNode(event.node, from)),
  );
  if (own === undefined) return findConfirmedPlan(during, Infinity);
  const request = describeRoleLoss(own, from).isPlanned ? findConfirmedPlan(during, own.atMs) : undefined;
  if (request !== undefined) return request;
  const silence = during.find((event) => event.kind === 'silence' && own.atMs - event.atMs < maxMembershipDelayMs);
  const isSilent = ['lost', 'fenced'].includes(own.kind) && silence !== undefined && silence.atMs < own.atMs;
  return { beganMs: isSilent ? silence.atMs : own.atMs, ...attributeRoleLoss(own, from) };
}

/** An administrator has asked for a planned change, but the logs do not say who. */
function attributeRoleLoss(event: LoggedEvent, from: string): Omit<Trigger, 'beganMs'> {
  const loss = describeRoleLoss(event, from);
  return { ...loss, by: loss.isPlanned ? 'unknown' : automaticInitiator };
}

/**
 * Returns the last `cfha` command that an administrator confirmed shortly before the promotion, and whose plan changes
 * the primary. Returns undefined if there is none, or if the confirmation came after the previous primary had lost its
 * role.
 */
function findConfirmedPlan(during: readonly LoggedEvent[], endMs: number): Trigger | undefined {
  const lastMs = during.at(-1)?.atMs ?? 0;
  const request = during.findLast(
    (event) => event.kind === 'requested' && event.promotes !== false && lastMs - event.atMs < maxConfirmationAgeMs,
  );
  if (request?.kind !== 'requested' || request.atMs > endMs) return undefined;
  const { atMs, by, promotes, isReturn } = request;
  const node = typeof promotes === 'string' ? promotes : 'a standby';
  const cause = isReturn ? `${node} is the preferred primary` : `an administrator requested the promotion of ${node}`;
  return { beganMs: atMs, isPlanned: true, cause, by };
}

const roleLossKinds: readonly LoggedEvent['kind'][] = [
  'failed',
  'lost',
  'fenced',
  'shut down',
  'in standby',
  'demoted',
];

/**
 * Removes the events that report a running primary as lost. A standby that is cut off logs the primary as lost. Such an
 * event is wrong if the log later shows the same node as the primary, or shows later commits of that node.
 */
function removeFalseNodeLosses(events: readonly LoggedEvent[]): readonly LoggedEvent[] {
  // If only Corosync's network is cut, the standby still receives commits between the `lost` event and the fencing. So
  // only a commit more than a minute after that event proves that the primary survived.
  const aliveMs = Math.max(
    findLastEventMs(events, 'found primary'),
    findLastEventMs(events, 'last write') - 2 * maxMembershipDelayMs,
  );
  return events.filter(({ kind, atMs }) => kind !== 'lost' || atMs > aliveMs);
}

/**
 * Events about the primary that are further apart than this belong to separate incidents. Only the last incident counts
 * as the cause of a role change.
 */
const maxIncidentGapMs = 3_600_000;

/**
 * Returns the first event of the incident in which the primary lost its role. The event `resigned` (PostgreSQL has
 * stopped) is returned only if the incident has no other event. When PostgreSQL fails, `resigned` is logged before the
 * event `failed`. Taken as the cause, `resigned` would make the failover look like a planned demotion.
 */
function findRoleLossEvent(events: readonly LoggedEvent[]): LoggedEvent | undefined {
  const ends = events.filter(({ kind }) => roleLossKinds.includes(kind) || kind === 'resigned');
  const last = ends.slice(
    ends.findLastIndex(({ atMs }, n) => atMs - (ends[n - 1]?.atMs ?? -Infinity) > maxIncidentGapMs),
  );
  return last.find(({ kind }) => kind !== 'resigned') ?? last[0];
}

function describeRoleLoss(event: LoggedEvent, from: string): Pick<Trigger, 'isPlanned' | 'cause'> {
  switch (event.kind) {
    case 'failed':
      return {
        isPlanned: false,
        cause: `PostgreSQL failed on ${from} (${event.operation}): ${event.operation === 'asyncmon' ? asyncmonFailureExplanation : (event.because ?? 'see its log')}`,
      };
    case 'shut down':
      return { isPlanned: true, cause: `Pacemaker was stopped on ${from}` };
    case 'in standby':
      return { isPlanned: true, cause: `${from} was put into standby` };
    case 'demoted':
    case 'resigned':
      return { isPlanned: true, cause: `${from} was demoted` };
    default:
      return { isPlanned: false, cause: `${from} was lost: it left the cluster without a shutdown` };
  }
}

/** Sorts the phases by time, and adds the time since the previous phase. Phases without a time are dropped. */
function measurePhases(found: readonly (readonly [PhaseName, number | undefined])[]): readonly Phase[] {
  const known = found.flatMap(([phase, atMs]) => (atMs === undefined ? [] : [{ phase, atMs }]));
  const sorted = known.toSorted((a, b) => a.atMs - b.atMs);
  return sorted.map((one, n) => ({ ...one, tookMs: Math.round(one.atMs - (sorted[n - 1]?.atMs ?? one.atMs)) }));
}
