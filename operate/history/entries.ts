// Finds the events of a region in the signs of its logs: failovers, switchovers, fencings, rejoins and refusals. Pure.
import { reasons } from '../../agent/reasons.ts';
import { sameHistoryStart } from '../../agent/rules/rejoin/divergence.ts';
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import { reportedFailure } from '../../meta/watcher.ts';
import { isPromotionPlan, type LoggedEvent } from './signs.ts';

export type PhaseName =
  'last write' | 'noticed' | 'stopping' | 'membership' | 'fenced' | 'demoted' | 'promoted' | 'address';

/** `tookMs`: the time since the previous phase; 0 for the first one. */
export type Phase = { readonly phase: PhaseName; readonly atMs: number; readonly tookMs: number };

/** The WAL that was lost. `bytes`: undefined if it is unknown. */
export type Loss = { readonly bytes: number | undefined; readonly says: string };

export type HistoryEntry = {
  /** `restart`: the same node was promoted again. `start`: the logs have no earlier primary. */
  readonly kind: 'failover' | 'switchover' | 'restart' | 'start' | 'fencing' | 'rejoin' | 'refusal';
  readonly atMs: number;
  /** The promoted, fenced, rejoining or refusing node. */
  readonly node: string;
  /** The primary before a failover or a switchover. */
  readonly from?: string | undefined;
  readonly cause: string;
  /** The code of the agent's message, for a rejoin or a refusal. */
  readonly code?: string | undefined;
  /** `Pacemaker`, or an administrator, such as `anna on db1`. */
  readonly by: string;
  readonly phases: readonly Phase[];
  readonly loss?: Loss | undefined;
};

const automaticInitiator = 'Pacemaker';
/** The longest time between an administrator's consent and its effect. */
const requestMs = 600_000;
/** The longest time between Corosync's first sign of a lost node and the membership without it. */
const silenceMs = 30_000;

/** Returns the events in order of time. */
export function findHistoryEntries(signs: readonly LoggedEvent[]): readonly HistoryEntry[] {
  const promotions = signs.flatMap((sign) => (sign.kind === 'promoted' ? [{ node: sign.node, atMs: sign.atMs }] : []));
  const changes = promotions.map((promotion, n) => {
    const [before, after] = [promotions[n - 1], promotions[n + 1]];
    const during = signs.filter(({ atMs }) => atMs > (before?.atMs ?? -Infinity) && atMs <= promotion.atMs);
    const later = signs.filter(({ atMs }) => atMs > promotion.atMs && atMs <= (after?.atMs ?? Infinity));
    return describePromotion(promotion, { ...findFormerPrimary(before?.node, during), later });
  });
  const others = [...findFencings(signs, changes), ...findMessages(signs)];
  return [...changes, ...others].toSorted((a, b) => a.atMs - b.atMs);
}

type Promotion = { readonly node: string; readonly atMs: number };
type PromotionContext = {
  /** The node that was promoted before; undefined if the logs do not reach that far. */
  readonly from: string | undefined;
  /** The signs since the previous promotion, and those until the next one. */
  readonly during: readonly LoggedEvent[];
  readonly later: readonly LoggedEvent[];
};

/** The logs of a node lack the promotions during its absence. At its return the node logs which other one is the primary. */
function findFormerPrimary(from: string | undefined, during: readonly LoggedEvent[]): Omit<PromotionContext, 'later'> {
  const at = during.findLastIndex(({ kind }) => kind === 'found primary');
  const found = during[at];
  return found?.kind === 'found primary' && !isSameNode(found.node, from ?? '')
    ? { from: found.node, during: during.slice(at) }
    : { from, during };
}

function describePromotion(promotion: Promotion, around: PromotionContext): HistoryEntry {
  const { node, atMs } = promotion;
  const address = around.later.find((sign) => sign.kind === 'address' && isSameNode(sign.node, node))?.atMs;
  const trigger = findTrigger(around);
  if (around.from === undefined || trigger === undefined) {
    const phases = measurePhases([
      ['promoted', atMs],
      ['address', address],
    ]);
    return { kind: 'start', atMs, node, cause: 'the region was started', by: automaticInitiator, phases };
  }
  const phases = measurePhases([
    ...findFirstPhases(around, trigger),
    ...findPrimaryPhases(around, trigger),
    ['promoted', atMs],
    ['address', address],
  ]);
  const { beganMs, isPlanned, cause } = trigger;
  const by = findLaterInitiator(around.during, beganMs) ?? trigger.by;
  const common = { atMs: beganMs, node, from: around.from, cause, by, phases };
  if (isSameNode(around.from, node)) return { kind: 'restart', ...common };
  return { kind: isPlanned ? 'switchover' : 'failover', ...common, loss: findLoss(node, around.from, around) };
}

/** Returns the administrator who has chosen the node after the end of the previous primary, with `cfha failover`. */
function findLaterInitiator(during: readonly LoggedEvent[], endMs: number): string | undefined {
  const request = findRequest(during, undefined);
  return request !== undefined && request.beganMs > endMs ? request.by : undefined;
}

type KnownPhase = readonly [phase: PhaseName, atMs: number | undefined];

/** A frozen primary is noticed within this time. An earlier commit shows only that the database was idle. */
const unnoticedMs = 180_000;

/** Returns the phases with which the gap of the clients begins. In a planned change clients still write after the request. */
function findFirstPhases({ during }: PromotionContext, { beganMs, isPlanned }: Trigger): readonly KnownPhase[] {
  const [writtenMs, stoppingMs] = [findLastMs(during, 'last write'), findLastMs(during, 'stopping')];
  // Without a request, the first sign of a planned change is the end of its demotion.
  if (isPlanned && beganMs - stoppingMs < requestMs)
    return [writtenMs >= Math.min(beganMs, stoppingMs) ? ['last write', writtenMs] : ['stopping', stoppingMs]];
  if (writtenMs >= beganMs) return [['last write', writtenMs]];
  const isWriteRecent = !isPlanned && beganMs - writtenMs <= unnoticedMs;
  return [
    ['last write', isWriteRecent ? writtenMs : undefined],
    ['noticed', beganMs],
  ];
}

/** Returns the time of the last sign of a kind; -Infinity without one. */
const findLastMs = (signs: readonly LoggedEvent[], wanted: LoggedEvent['kind']): number =>
  signs.findLast(({ kind }) => kind === wanted)?.atMs ?? -Infinity;

/** Returns when the former primary left the membership, was fenced and was demoted. */
function findPrimaryPhases({ from, during }: PromotionContext, { beganMs }: Trigger): readonly KnownPhase[] {
  const own = during.filter((sign) => sign.atMs >= beganMs && 'node' in sign && isSameNode(sign.node, from ?? ''));
  const timeOf = (kind: LoggedEvent['kind']) =>
    own.find((sign) => sign.kind === kind && !('ok' in sign && !sign.ok))?.atMs;
  return [
    ['membership', timeOf('lost')],
    ['fenced', timeOf('fenced')],
    ['demoted', timeOf('demoted')],
  ];
}

type Trigger = { readonly beganMs: number; readonly isPlanned: boolean; readonly cause: string; readonly by: string };

/** Returns why the previous primary lost its role: an administrator's request, or the first sign of its end. */
function findTrigger({ from = '', during }: PromotionContext): Trigger | undefined {
  const own = findEnd(removeSurvivedLosses(during).filter((sign) => 'node' in sign && isSameNode(sign.node, from)));
  if (own === undefined) return findRequest(during, own);
  const request = describeEnd(own, from).isPlanned ? findRequest(during, own) : undefined;
  if (request !== undefined) return request;
  const silence = during.find((sign) => sign.kind === 'silence' && own.atMs - sign.atMs < silenceMs);
  const isSilent = own.kind === 'lost' && silence !== undefined && silence.atMs < own.atMs;
  return { beganMs: isSilent ? silence.atMs : own.atMs, by: automaticInitiator, ...describeEnd(own, from) };
}

/** Returns the last plan that an administrator has confirmed before the end of the previous primary, and shortly before the promotion. */
function findRequest(during: readonly LoggedEvent[], end: LoggedEvent | undefined): Trigger | undefined {
  const lastMs = during.at(-1)?.atMs ?? 0;
  const request = during.findLast(
    (sign) => sign.kind === 'requested' && isPromotionPlan(sign.plan) && lastMs - sign.atMs < requestMs,
  );
  if (request?.kind !== 'requested' || request.atMs > (end?.atMs ?? Infinity)) return undefined;
  return { beganMs: request.atMs, isPlanned: true, cause: request.plan, by: request.by };
}

const primaryEndKinds: readonly LoggedEvent['kind'][] = [
  'failed',
  'lost',
  'fenced',
  'shut down',
  'in standby',
  'demoted',
];

/** A standby that is cut off logs the primary as lost. The standby finds that primary again at its return, and has later commits of it. */
function removeSurvivedLosses(signs: readonly LoggedEvent[]): readonly LoggedEvent[] {
  // If only Corosync's network is cut, commits arrive until the fencing.
  const aliveMs = Math.max(findLastMs(signs, 'found primary'), findLastMs(signs, 'last write') - 2 * silenceMs);
  return signs.filter(({ kind, atMs }) => kind !== 'lost' || atMs > aliveMs);
}

/** A sign that is older than the next one by this time was a failure that the primary has survived. */
const sameEndMs = 3_600_000;

/** Returns the first sign of the last end. A failed primary resigns before Pacemaker logs the failure, so any other sign comes first. */
function findEnd(signs: readonly LoggedEvent[]): LoggedEvent | undefined {
  const ends = signs.filter(({ kind }) => primaryEndKinds.includes(kind) || kind === 'resigned');
  const last = ends.slice(ends.findLastIndex(({ atMs }, n) => atMs - (ends[n - 1]?.atMs ?? -Infinity) > sameEndMs));
  return last.find(({ kind }) => kind !== 'resigned') ?? last[0];
}

function describeEnd(sign: LoggedEvent, from: string): Pick<Trigger, 'isPlanned' | 'cause'> {
  switch (sign.kind) {
    case 'failed':
      return {
        isPlanned: false,
        cause: `PostgreSQL failed on ${from} (${sign.operation}): ${sign.operation === 'asyncmon' ? reportedFailure : (sign.because ?? 'see its log')}`,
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

function measurePhases(found: readonly (readonly [PhaseName, number | undefined])[]): readonly Phase[] {
  const known = found.flatMap(([phase, atMs]) => (atMs === undefined ? [] : [{ phase, atMs }]));
  const sorted = known.toSorted((a, b) => a.atMs - b.atMs);
  return sorted.map((one, n) => ({ ...one, tookMs: Math.round(one.atMs - (sorted[n - 1]?.atMs ?? one.atMs)) }));
}

/**
 * Returns what the promotion lost. The best evidence is the comparison of the former primary's WAL when it rejoins. Before that, the new
 * primary's own message counts.
 */
function findLoss(
  node: string,
  from: string,
  { during, later }: Pick<PromotionContext, 'during' | 'later'>,
): Loss | undefined {
  const [compared] = listMessages(later, from).flatMap((message) => describeComparedLoss(message, from) ?? []);
  const promoting = listMessages([...during, ...later], node).find(({ code }) => code === 'PROMOTING');
  return compared ?? describeExpectedLoss(promoting?.text, from);
}

type Message = Extract<LoggedEvent, { readonly kind: 'message' }>;

function listMessages(signs: readonly LoggedEvent[], node: string): readonly Message[] {
  return signs.flatMap((sign) => (sign.kind === 'message' && isSameNode(sign.node, node) ? [sign] : []));
}

/** The agent also removes the lock while there is no primary. Then nothing was compared, and the message has other evidence. */
const nothingLostStart = reasons.UNLOCKED({ evidence: sameHistoryStart });

/** Returns undefined if the message is not the result of a comparison. */
function describeComparedLoss({ code, text }: Message, from: string): Loss | undefined {
  if (code === 'UNLOCKED' && text.startsWith(nothingLostStart))
    return { bytes: 0, says: `none: the new primary has all WAL of ${from}` };
  if (code !== 'REWINDING' && code !== 'DIVERGED') return undefined;
  const [, bytes] = /\b(\d+) bytes of WAL exist only/.exec(text) ?? [];
  return bytes === undefined
    ? undefined
    : { bytes: Number(bytes), says: `${bytes} bytes of WAL that only ${from} had` };
}

/** `text`: the message of the new primary at its promotion. */
function describeExpectedLoss(text: string | undefined, from: string): Loss | undefined {
  if (text === undefined) return undefined;
  return /with every commit that was acknowledged|with everything that its primary wrote/.test(text)
    ? { bytes: 0, says: 'none: the new primary had every acknowledged commit' }
    : { bytes: undefined, says: `unknown until ${from} has been compared with the new primary` };
}

/** Fencings that are not a phase of a failover. */
function findFencings(signs: readonly LoggedEvent[], changes: readonly HistoryEntry[]): readonly HistoryEntry[] {
  const phases = new Set(changes.flatMap((entry) => entry.phases.map(({ atMs }) => atMs)));
  const fencings = signs.filter((sign) => sign.kind === 'fenced');
  return fencings.flatMap((sign, n) => {
    if (phases.has(sign.atMs) || isRetry(sign, fencings[n - 1])) return [];
    const { node, atMs, client, by: executor, ok } = sign;
    const reason = signs.findLast((one) => one.kind === 'fencing' && isSameNode(one.node, node) && one.atMs <= atMs);
    const because = reason?.kind === 'fencing' ? reason.because : `requested by ${client}`;
    const by = /^pacemaker-controld\b/.test(client) ? automaticInitiator : client;
    const cause = ok ? because : `failed: ${because}`;
    return [{ kind: 'fencing' as const, atMs, node, cause: `${cause} (by ${executor})`, by, phases: [] }];
  });
}

type Fencing = Extract<LoggedEvent, { readonly kind: 'fenced' }>;

/** Pacemaker repeats a failed fencing without end. */
function isRetry({ ok, node, atMs }: Fencing, before: Fencing | undefined): boolean {
  return !ok && before?.ok === false && isSameNode(before.node, node) && atMs - before.atMs < repetitionMs;
}

const rejoinCodes = ['REWINDING', 'CLONING', 'UNLOCKED', 'CANNOT_FOLLOW'];
const refusalCodes = [
  'LOCKED',
  'DIVERGED',
  'HANDOVER_INCOMPLETE',
  'TOO_FAR_BEHIND',
  'INCOMPLETE',
  'ROGUE_PRIMARY',
  'NEWER_THAN_PROMOTED',
  'UNPROVEN',
  'VOTERS_MISSING',
  'CLONE_REFUSED',
  'COPY_FAILS',
  'FOREIGN_DATA',
];

/** The messages of the agent that the history reads. */
export const historyCodes = [...rejoinCodes, ...refusalCodes, 'PROMOTING'];

/** Returns a text that the repetitions of a message share. A clone or a rewind for another reason is another event. */
export const identifyMessage = ({ node, code, text }: Message): string =>
  [node.toLowerCase(), code, ...(['CLONING', 'REWINDING'].includes(code) ? [text] : [])].join(' ');

/** A message that the agent repeats within this time belongs to the same event, unless a node was promoted or this one has streamed since. */
const repetitionMs = 600_000;

function classifyMessage(code: string): 'rejoin' | 'refusal' | undefined {
  if (rejoinCodes.includes(code)) return 'rejoin';
  return refusalCodes.includes(code) ? 'refusal' : undefined;
}

function findMessages(signs: readonly LoggedEvent[]): readonly HistoryEntry[] {
  const last = new Map<string, Message>();
  return signs.flatMap((sign) => {
    if (sign.kind !== 'message') {
      for (const [key, { node }] of last) if (endsEvents(sign, node)) last.delete(key);
      return [];
    }
    const { node, code, text: cause, atMs } = sign;
    const kind = classifyMessage(code);
    const isRepeated = atMs - (last.get(identifyMessage(sign))?.atMs ?? -Infinity) < repetitionMs;
    last.set(identifyMessage(sign), sign);
    return kind === undefined || isRepeated ? [] : [{ kind, atMs, node, code, cause, by: 'the agent', phases: [] }];
  });
}

const endsEvents = (sign: LoggedEvent, node: string): boolean =>
  sign.kind === 'promoted' || (sign.kind === 'streaming' && isSameNode(sign.node, node));
