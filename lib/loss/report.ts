// What a node tells the others about losses, and what a status makes of all nodes' reports. Pure.
import * as z from 'zod';
import type { ChangeEntry, RecordItem } from '../changes/entry.ts';
import { discardedWalSchema, listLossItems } from './item.ts';
import { isSettled, mayBeAcknowledged } from './rules.ts';

/** `isAcknowledged`: false if the commits have waited for a standby, unless a setting has let them skip it. */
const lossSchema = discardedWalSchema.extend({ id: z.string(), isAcknowledged: z.boolean() });

/**
 * `confirmed`: the ids of the last confirmed losses, which another node's copy of the record may still have as open.
 */
export const lossReportSchema = z.object({ open: z.array(lossSchema), confirmed: z.array(z.string()) });

export type Loss = Readonly<z.infer<typeof lossSchema>>;
export type LossReport = Readonly<z.infer<typeof lossReportSchema>>;

/** Pacemaker logs the report with each change of a node's measurements. */
const maxReported = 5;

export function reportLosses(items: readonly RecordItem[], changes: readonly ChangeEntry[]): LossReport | undefined {
  const all = listLossItems(items);
  const open = all
    .filter((item) => !isSettled(item))
    .map(({ id, discarded }) => ({ ...discarded, id, isAcknowledged: mayBeAcknowledged(discarded, changes) }));
  const confirmed = all.flatMap(({ id, confirmed: by }) => (by === undefined ? [] : id));
  if (open.length + confirmed.length === 0) return undefined;
  return {
    open: [
      ...open.filter((one) => !one.isAcknowledged).slice(-1),
      ...open.filter((one) => one.isAcknowledged).slice(-maxReported),
    ],
    confirmed: confirmed.slice(-2 * maxReported),
  };
}

/** Returns the losses that any node has as open and none as confirmed, the oldest first. */
export function combineLosses(reports: readonly LossReport[]): readonly Loss[] {
  const confirmed = reports.flatMap((report) => report.confirmed);
  const open = reports
    .flatMap((report) => report.open)
    .filter(({ id }) => !confirmed.includes(id))
    .toSorted((a, b) => a.savedMs - b.savedMs || Number(a.isAcknowledged) - Number(b.isAcknowledged));
  return [...new Map(open.map((one) => [`${one.node} ${one.folder}`, one])).values()];
}
