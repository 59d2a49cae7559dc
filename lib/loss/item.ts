// The WAL that a rejoin has discarded, as an item of the region's record. Nodes of different versions exchange these
// items, so only add optional keys. Pure.
import * as z from 'zod';
import { itemSchema, timeSchema, type RecordItem } from '../changes/entry.ts';

export const discardedWalSchema = z.object({
  node: z.string(),
  /** Where that node keeps the WAL. */
  folder: z.string(),
  commits: z.int().min(0),
  /** False if the WAL may have more commits than could be listed. */
  isComplete: z.boolean(),
  /** The times of the first and the last commit, as pg_waldump has printed them. */
  first: z.string().optional(),
  last: z.string().optional(),
  /** True if the commits waited for a standby: without its answer, they were not acknowledged. */
  isSynchronous: z.boolean(),
  savedMs: timeSchema,
});

export const lossItemSchema = z.object({
  ...itemSchema.shape,
  discarded: discardedWalSchema,
  confirmed: z.object({ by: z.string(), atMs: timeSchema }).optional(),
});

export type DiscardedWal = Readonly<z.infer<typeof discardedWalSchema>>;
export type LossItem = Readonly<z.infer<typeof lossItemSchema>>;

export const isLossItem = (item: RecordItem): boolean => Object.hasOwn(item, 'discarded');

/**
 * Returns the items among `items`, the oldest first. A repeated rejoin writes a new item for its folder, which replaces
 * the former one.
 */
export function listLossItems(items: readonly RecordItem[]): readonly LossItem[] {
  const all = items.filter(isLossItem).flatMap((item) => lossItemSchema.safeParse(item).data ?? []);
  const byFolder = new Map(
    all
      .toSorted((a, b) => a.discarded.savedMs - b.discarded.savedMs || a.revision - b.revision)
      .map((item) => [`${item.discarded.node} ${item.discarded.folder}`, item]),
  );
  return [...byFolder.values()];
}
