// Decides which messages a node sends: one for each entry of the history, one when a problem has lasted, and one when it has ended. Pure.
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import type { HistoryEntry } from '../history/entries.ts';
import { describeEntry, entryNames } from '../history/report.ts';
import { statusWarnings } from '../../meta/status-problems.ts';

export type RegionEvent = {
  /** The same in each delivery of this event. */
  readonly id: string;
  /** `problem`, `solved`, or a kind of the history. */
  readonly event: string;
  readonly code: string;
  readonly at: string;
  readonly node: string | null;
  readonly cause: string;
  readonly loss: string | null;
  readonly todo: string | null;
  /** All of this in one line. */
  readonly text: string;
};

export type PresentProblem = {
  readonly code: string;
  readonly node?: string | undefined;
  readonly says: string;
  readonly todo: string;
};

type TrackedProblem = PresentProblem & {
  readonly sinceMs: number;
  readonly isSent: boolean;
  /** Since when a problem that was sent is absent. */
  readonly goneMs?: number | undefined;
};

export type EventMemory = {
  /** The first start of the recorder: earlier entries of the history are not sent. */
  readonly sinceMs: number;
  readonly sent: readonly string[];
  readonly problems: Readonly<Record<string, TrackedProblem>>;
};

export type EventFacts = {
  readonly node: string;
  readonly nowMs: number;
  readonly entries: readonly HistoryEntry[];
  readonly problems: readonly PresentProblem[];
  /** The node that sends the problems of the whole region; undefined while the cluster does not answer. */
  readonly reporter: string | undefined;
  readonly isServerSilent?: boolean;
};

/** A problem is sent when it has lasted this long, and is solved when it has been absent this long. So a flapping one is sent once. */
const lastingMs = 30_000;
const maxEntryAgeMs = 7 * 86_400_000;

/** Warnings that every node finds. */
const regionWarnings = ['STANDBY_LAGGING', 'BACKUP_OLD', 'BACKUP_DAMAGED', 'RESTORE_UNPROVEN'];

/** Problems that only their own node finds. */
const localCodes = [
  ...Object.keys(statusWarnings).filter((code) => !regionWarnings.includes(code)),
  'CERTIFICATE_EXPIRES',
  'CLONE_IMPOSSIBLE',
  'FENCE_PROOF_FAILED',
  'SLOTS_UNLIMITED',
  'SLOTS_UNUSED',
];

/** Returns the new events in their order, and the memory for the next call. */
export function findEvents(
  memory: EventMemory,
  facts: EventFacts,
): { readonly events: readonly RegionEvent[]; readonly memory: EventMemory } {
  const sinceMs = Math.max(memory.sinceMs, facts.nowMs - maxEntryAgeMs);
  const due = facts.entries
    .filter((entry) => (entry.phases.at(-1) ?? entry).atMs >= sinceMs && isOwnEntry(entry, facts))
    .map(describeHistoryEvent);
  const present = new Map(
    facts.problems
      .filter(({ code }) => code !== 'CHANGE_UNDER_WAY')
      .map((one) => [`${one.code} ${one.node ?? ''}`, one]),
  );
  const changes = [
    ...Object.entries(memory.problems).flatMap(([key, one]) =>
      present.has(key) ? [] : { key, ...trackAbsent(one, facts) },
    ),
    ...[...present].map(([key, one]) => ({
      key,
      ...trackPresent({ sinceMs: facts.nowMs, isSent: false, ...memory.problems[key], ...one }, facts),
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

/** True if this node sends the entry, and no later line of the log will change it. A fencing may still become a phase of a failover. */
function isOwnEntry({ kind, node, cause, phases, atMs }: HistoryEntry, facts: EventFacts): boolean {
  const last = phases.at(-1);
  if (kind === 'fencing')
    return cause.toLowerCase().endsWith(`(by ${facts.node.toLowerCase()})`) && facts.nowMs - atMs > 2 * lastingMs;
  return (
    isSameNode(node, facts.node) &&
    (last === undefined || last.phase === 'address' || facts.nowMs - last.atMs > lastingMs)
  );
}

function describeHistoryEvent(entry: HistoryEntry): RegionEvent {
  const { kind, node, from = node, cause, phases, code = kind.toUpperCase() } = entry;
  const { atMs } = phases.find(({ phase }) => phase === 'promoted') ?? entry;
  const loss = entry.loss?.says ?? null;
  const todo = selectAdvice(entry);
  const title = `${entryNames[kind]}: ${[...new Set([from, node])].join(' to ')}`;
  const text = [`${title}: ${cause}`, loss && `Lost: ${loss}`, todo && `To do: ${todo}`].filter(Boolean).join('. ');
  return { ...describeEntry(entry), id: `${node}-${Math.round(atMs)}`, code, loss, todo, text };
}

function selectAdvice({ kind, code = '' }: HistoryEntry): string | null {
  if (kind === 'refusal') return `cfha explain ${code}`;
  return ['failover', 'restart', 'fencing'].includes(kind)
    ? 'cfha status shows whether the region has recovered'
    : null;
}

type Tracking = { readonly problem?: TrackedProblem; readonly event?: RegionEvent };

function trackPresent(found: TrackedProblem, { node, nowMs, reporter = '' }: EventFacts): Tracking {
  const problem = { ...found, goneMs: undefined };
  const isOwn = localCodes.includes(problem.code) || isSameNode(node, reporter);
  if (problem.isSent || !isOwn || nowMs - problem.sinceMs < lastingMs) return { problem };
  return { problem: { ...problem, isSent: true }, event: describeProblemEvent('problem', problem, problem.sinceMs) };
}

function trackAbsent(problem: TrackedProblem, { nowMs, reporter, isServerSilent }: EventFacts): Tracking {
  if (!problem.isSent) return {};
  // Without the cluster or the server, a problem is only not visible.
  if (reporter === undefined || (isServerSilent === true && localCodes.includes(problem.code))) return { problem };
  const { goneMs = nowMs } = problem;
  return nowMs - goneMs < lastingMs
    ? { problem: { ...problem, goneMs } }
    : { event: describeProblemEvent('solved', problem, goneMs) };
}

function describeProblemEvent(event: 'problem' | 'solved', problem: PresentProblem, atMs: number): RegionEvent {
  const { code, node = null } = problem;
  const cause = problem.says.replace(/^(no|not yet|unsure): /, '');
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
