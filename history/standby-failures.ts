// Builds the history's entries for standbys that have failed and stream again. Pure.
import { automaticInitiator, type HistoryEntry } from './entry.ts';
import { historyMessageCodes } from './message-entries.ts';
import type { LoggedEvent } from './signs.ts';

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
