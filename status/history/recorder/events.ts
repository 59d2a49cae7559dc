// Decides which events (notifications for a monitoring system) a node sends. Each entry of the history causes one
// event. A lasting problem causes one event, and another when the problem is solved. Pure.
import { getOwn } from '../../../lib/own-property.ts';
import { isSameNode } from '../../../lib/pacemaker/node-name.ts';
import { listStatusCodes } from '../../../meta/status/codes.ts';
import type { HistoryEntry } from '../entry.ts';
import { buildEntryJson, entryKindLabels } from '../report.ts';
import { readCause } from '../../report/wording.ts';
import type { RecordedProblem } from '../../../lib/pacemaker/status-record.ts';

export type RegionEvent = {
  /** The ID stays the same if the event is delivered again, so that the receiver can drop duplicates. */
  readonly id: string;
  /** `problem`, `solved`, or the kind of a history entry, such as `failover`. */
  readonly event: string;
  readonly code: string;
  readonly at: string;
  readonly node: string | null;
  readonly cause: string;
  readonly loss: string | null;
  readonly todo: string | null;
  /** The whole event as one line of text. */
  readonly text: string;
};

type TrackedProblem = RecordedProblem & {
  readonly sinceMs: number;
  readonly isSent: boolean;
  /** The time at which the problem disappeared; set only if the problem's event has been sent. */
  readonly goneMs?: number | undefined;
};

/** The state between two calls of `findEvents`: the IDs of the sent events, and the problems that are being tracked. */
export type EventMemory = {
  /** The time at which cfha-status.service first started on this node. Earlier entries of the history are not sent. */
  readonly sinceMs: number;
  readonly sent: readonly string[];
  readonly problems: Readonly<Record<string, TrackedProblem>>;
};

export type EventFacts = {
  readonly node: string;
  readonly nowMs: number;
  readonly entries: readonly HistoryEntry[];
  readonly problems: readonly RecordedProblem[];
  /** The node that sends the events about region-wide problems; undefined while the cluster does not answer. */
  readonly reporter: string | undefined;
  /** True if PostgreSQL on this node does not answer. */
  readonly isServerSilent?: boolean;
};

/**
 * The event `problem` is sent when a problem has lasted this long, and `solved` when the problem has been absent this
 * long. So a flapping problem causes only one `problem` event.
 */
const debounceMs = 30_000;
/** Older entries of the history cause no event. */
const maxEntryAgeMs = 7 * 86_400_000;

const nodeLocalProblemCodes = listStatusCodes(({ isNodeLocal }) => isNodeLocal === true);

/** Returns the new events in their order, and the state to pass as `memory` in the next call. */
export function findEvents(
  memory: EventMemory,
  facts: EventFacts,
): { readonly events: readonly RegionEvent[]; readonly memory: EventMemory } {
  const sinceMs = Math.max(memory.sinceMs, facts.nowMs - maxEntryAgeMs);
  const due = facts.entries
    .filter((entry) => (entry.phases.at(-1) ?? entry).atMs >= sinceMs && isReadyToSendHere(entry, facts))
    .map(createHistoryEvent);
  const present = new Map(
    facts.problems
      .filter(({ code }) => code !== 'CHANGE_UNDER_WAY')
      .map((one) => [`${one.code} ${one.node ?? ''}`, one]),
  );
  const changes = [
    ...Object.entries(memory.problems).flatMap(([key, one]) =>
      present.has(key) ? [] : { key, ...trackAbsentProblem(one, facts) },
    ),
    ...[...present].map(([key, one]) => ({
      key,
      ...trackPresentProblem({ sinceMs: facts.nowMs, isSent: false, ...getOwn(memory.problems, key), ...one }, facts),
    })),
  ];
  const fresh = due.filter(({ id }) => !memory.sent.includes(id));
  return {
    events: [...fresh, ...changes.flatMap(({ event }) => event ?? [])],
    memory: {
      sinceMs: memory.sinceMs,
      sent: [...memory.sent, ...fresh.map(({ id }) => id)].slice(-(due.length + 1000)),
      problems: Object.fromEntries(
        changes.flatMap(({ key, problem }) => (problem === undefined ? [] : [[key, problem]])),
      ),
    },
  };
}

/**
 * True if this node is responsible for sending the history entry, and no later log line will change the entry. A
 * fencing is sent only after a minute. If a promotion follows, the fencing becomes a part of the failover entry and
 * gets no event of its own.
 */
function isReadyToSendHere({ kind, node, executor = '', phases, atMs }: HistoryEntry, facts: EventFacts): boolean {
  const last = phases.at(-1);
  if (kind === 'fencing') return isSameNode(executor, facts.node) && facts.nowMs - atMs > 2 * debounceMs;
  return (
    isSameNode(node, facts.node) &&
    (last === undefined || last.phase === 'address' || facts.nowMs - last.atMs > debounceMs)
  );
}

function createHistoryEvent(entry: HistoryEntry): RegionEvent {
  const { kind, node, from = node, cause, phases, code = kind.toUpperCase() } = entry;
  const { atMs } = phases.find(({ phase }) => phase === 'promoted') ?? entry;
  const loss = entry.loss?.says ?? null;
  const todo = adviseOnEntry(entry);
  const title = `${entryKindLabels[kind]}: ${[...new Set([from, node])].join(' to ')}`;
  const text = [`${title}: ${cause}`, loss && `Lost: ${loss}`, todo && `To do: ${todo}`].filter(Boolean).join('. ');
  return { ...buildEntryJson(entry), id: `${node}-${Math.round(atMs)}`, code, todo, text };
}

function adviseOnEntry({ kind, code = '' }: HistoryEntry): string | null {
  if (kind === 'refusal') return `cfha explain ${code}`;
  return ['failover', 'restart', 'fencing'].includes(kind)
    ? 'cfha status shows whether the region has recovered'
    : null;
}

type TrackingResult = { readonly problem?: TrackedProblem; readonly event?: RegionEvent };

/**
 * Returns the `problem` event if the problem has lasted `debounceMs` and this node must send the event. Also returns
 * the state to track.
 */
function trackPresentProblem(found: TrackedProblem, { node, nowMs, reporter = '' }: EventFacts): TrackingResult {
  const problem = { ...found, goneMs: undefined };
  const isOwn = nodeLocalProblemCodes.includes(problem.code) || isSameNode(node, reporter);
  if (problem.isSent || !isOwn || nowMs - problem.sinceMs < debounceMs) return { problem };
  return { problem: { ...problem, isSent: true }, event: createProblemEvent('problem', problem, problem.sinceMs) };
}

/**
 * Returns the `solved` event if a reported problem has been absent for `debounceMs`. Until then, returns the state to
 * track.
 */
function trackAbsentProblem(problem: TrackedProblem, { nowMs, reporter, isServerSilent }: EventFacts): TrackingResult {
  if (!problem.isSent) return {};
  // While the cluster or PostgreSQL does not answer, a problem might exist without being detected. So the problem does
  // not count as solved.
  if (reporter === undefined || (isServerSilent === true && nodeLocalProblemCodes.includes(problem.code)))
    return { problem };
  const { goneMs = nowMs } = problem;
  return nowMs - goneMs < debounceMs
    ? { problem: { ...problem, goneMs } }
    : { event: createProblemEvent('solved', problem, goneMs) };
}

function createProblemEvent(event: 'problem' | 'solved', problem: RecordedProblem, atMs: number): RegionEvent {
  const { code, node = null } = problem;
  const cause = readCause(problem);
  const todo = event === 'solved' || problem.todo === '' ? null : problem.todo;
  const text = `${event}: ${cause}${todo === null ? '' : `. To do: ${todo}`}`;
  return {
    id: [event, code, node, atMs].filter(Boolean).join('-'),
    event,
    code,
    at: new Date(atMs).toISOString(),
    node,
    cause,
    loss: null,
    todo,
    text,
  };
}
