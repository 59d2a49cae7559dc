// Builds the history's rejoins and refusals, from the agent's messages and the failed monitors of standbys. Pure.
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import type { LoggedEvent, Message } from './signs.ts';
import { repetitionWindowMs, type HistoryEntry, automaticInitiator } from './entry.ts';

/** The codes of the agent's messages that become history entries of the kind `rejoin`. */
const rejoinCodes = ['REWINDING', 'CLONING', 'UNLOCKED', 'CANNOT_FOLLOW'];
/** The codes of the agent's messages that become history entries of the kind `refusal`. */
const refusalCodes = [
  'FORMER_PRIMARY_LOCKED',
  'DIVERGED',
  'HANDOVER_INCOMPLETE',
  'TOO_FAR_BEHIND',
  'INCOMPLETE',
  'PROMOTED_BY_HAND',
  'NEWER_THAN_PROMOTED',
  'UNPROVEN',
  'VOTERS_MISSING',
  'CLONE_IMPOSSIBLE',
  'COPY_FAILS',
  'FOREIGN_DATA',
];

/** The codes of the agent's messages that appear in the history. */
export const historyMessageCodes = [...rejoinCodes, ...refusalCodes, 'PROMOTING', 'WAL_PRESERVED'];

/**
 * Returns a key that is the same for all repetitions of a message. For a clone or a rewind the key includes the text,
 * so that each reason gets its own history entry.
 */
export const buildMessageKey = ({ node, code, text }: Message): string =>
  [node.toLowerCase(), code, ...(['CLONING', 'REWINDING'].includes(code) ? [text] : [])].join(' ');

function classifyMessage(code: string): 'rejoin' | 'refusal' | undefined {
  if (rejoinCodes.includes(code)) return 'rejoin';
  return refusalCodes.includes(code) ? 'refusal' : undefined;
}

/**
 * Returns the history entries for the agent's messages about rejoins and about refused starts or promotions, without
 * repetitions.
 */
export function findMessageEntries(events: readonly LoggedEvent[]): readonly HistoryEntry[] {
  const last = new Map<string, Message>();
  return events.flatMap((event) => {
    if (event.kind !== 'message') {
      for (const [key, { node }] of last) if (endsMessageRepetition(event, node)) last.delete(key);
      return [];
    }
    const { node, code, text: cause, atMs } = event;
    const kind = classifyMessage(code);
    const isRepeated = atMs - (last.get(buildMessageKey(event))?.atMs ?? -Infinity) < repetitionWindowMs;
    last.set(buildMessageKey(event), event);
    if (kind === undefined || isRepeated) return [];
    return [{ kind, atMs, node, code, cause, winner: findWinner(event, events), by: 'the agent', phases: [] }];
  });
}

const electionMs = 30_000;

function findWinner({ code, node, atMs }: Message, events: readonly LoggedEvent[]): string | undefined {
  if (code !== 'INCOMPLETE') return undefined;
  const next = events.find((one) => one.kind === 'promoted' && one.atMs >= atMs && one.atMs < atMs + electionMs);
  return next?.kind === 'promoted' && !isSameNode(next.node, node) ? next.node : undefined;
}

/** Returns true if, after this event, a repeated message of the agent on `node` gets a new history entry. */
const endsMessageRepetition = (event: LoggedEvent, node: string): boolean =>
  event.kind === 'promoted' || (event.kind === 'streaming' && isSameNode(event.node, node));

/** A failure gets no entry here if another entry tells of it: a promotion, or a message of the node's agent. */
export function findStandbyFailures(events: readonly LoggedEvent[]): readonly HistoryEntry[] {
  const causes = new Map<string, string>();
  return events.flatMap((event) => {
    if (event.kind === 'promoted') causes.clear();
    if (!('node' in event)) return [];
    const { node, atMs } = event;
    const key = node.toLowerCase();
    const cause = causes.get(key);
    const failure = describeFailedMonitor(event);
    if (failure !== undefined) causes.set(key, failure);
    if (event.kind === 'streaming' || isMessageWithEntry(event)) causes.delete(key);
    return event.kind === 'streaming' && cause !== undefined
      ? [{ kind: 'rejoin', atMs, node, cause, by: automaticInitiator, phases: [] }]
      : [];
  });
}

function describeFailedMonitor(event: LoggedEvent): string | undefined {
  if (event.kind !== 'failed' || event.operation !== 'monitor') return undefined;
  return `PostgreSQL failed on ${event.node} (${event.because ?? 'see its log'}), and streams again`;
}

const isMessageWithEntry = (event: LoggedEvent): boolean =>
  event.kind === 'message' && historyMessageCodes.includes(event.code);
