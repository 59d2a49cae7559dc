// The events of a pair of sites, as entries of the history. Pure.
import type { SiteEvent } from '../../lib/pair/site-history.ts';
import { repetitionWindowMs, type HistoryEntry } from './entry.ts';

/** A promotion that is tried again is one event. */
export function buildSiteEntries(events: readonly SiteEvent[]): readonly HistoryEntry[] {
  return events
    .toSorted((a, b) => a.atMs - b.atMs)
    .filter((one, n, all) => !isRepeatedPromotion(one, all[n - 1]))
    .map(({ loss, ...event }) => ({ ...event, phases: [], loss: loss && { bytes: loss.bytes, says: loss.says } }));
}

function isRepeatedPromotion({ kind, node, atMs }: SiteEvent, before: SiteEvent | undefined): boolean {
  return (
    kind === 'failover' && before?.from !== undefined && before.node === node && atMs - before.atMs < repetitionWindowMs
  );
}
