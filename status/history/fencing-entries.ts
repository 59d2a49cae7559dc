// Builds the history's entries for the fencings that belong to no change of the primary. Pure.
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import type { LoggedEvent } from './signs.ts';
import { humanDelegate } from '../../lib/pacemaker/fencing/history.ts';
import { automaticInitiator, repetitionWindowMs, type HistoryEntry } from './entry.ts';

/** Returns the fencings that are not a phase of a failover. */
export function findStandaloneFencings(
  events: readonly LoggedEvent[],
  changes: readonly HistoryEntry[],
): readonly HistoryEntry[] {
  const phases = new Set(changes.flatMap((entry) => entry.phases.map(({ atMs }) => atMs)));
  const fencings = events.filter((event) => event.kind === 'fenced');
  return fencings.flatMap((event, n) => {
    if (event.by === humanDelegate) return [buildConfirmationEntry(event)];
    if (phases.has(event.atMs) || isFencingRetry(event, fencings[n - 1])) return [];
    const { node, atMs, by: executor, ok } = event;
    // Pacemaker 2.1 prints this for the program of a client that has a tag.
    const client = event.client.replace('(null).', '');
    const isAutomatic = /^pacemaker-controld\b/.test(client);
    const because = (isAutomatic ? findFencingReason(events, event) : undefined) ?? `requested by ${client}`;
    const by = isAutomatic ? automaticInitiator : client;
    const cause = ok ? because : `failed: ${because}`;
    return [{ kind: 'fencing' as const, atMs, node, cause: `${cause} (by ${executor})`, by, executor, phases: [] }];
  });
}

type Fencing = Extract<LoggedEvent, { readonly kind: 'fenced' }>;

function buildConfirmationEntry({ atMs, node }: Fencing): HistoryEntry {
  return { kind: 'fencing', atMs, node, cause: 'confirmed off; no device acted', by: 'an administrator', phases: [] };
}

/**
 * Returns the reason that Pacemaker has logged since the node's last successful fencing; undefined if there is none.
 * Only the DC logs the reason, so the logs at hand may lack it.
 */
function findFencingReason(events: readonly LoggedEvent[], { node, atMs }: Fencing): string | undefined {
  const last = events.findLast(
    (one) =>
      ((one.kind === 'fencing' && one.atMs <= atMs) || (one.kind === 'fenced' && one.ok && one.atMs < atMs)) &&
      isSameNode(one.node, node),
  );
  return last?.kind === 'fencing' ? last.because : undefined;
}

/**
 * Returns true if a failed fencing is a retry of the previous failed fencing of the same node. Pacemaker repeats a
 * failed fencing indefinitely.
 */
function isFencingRetry({ ok, node, atMs }: Fencing, before: Fencing | undefined): boolean {
  return !ok && before?.ok === false && isSameNode(before.node, node) && atMs - before.atMs < repetitionWindowMs;
}
