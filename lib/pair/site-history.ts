// The file in which a site records its promotions, restarts and rejoins: one JSON object per line. Pure.
import { cleanLine } from '../host/foreign-text.ts';
import { parseJson } from '../json.ts';

import * as z from 'zod';

export const siteHistoryFile = '/var/log/cfha-global-history.jsonl';

const line = z.string().transform((text) => cleanLine(text));

const eventSchema = z.object({
  kind: z.enum(['failover', 'switchover', 'restart', 'rejoin']),
  atMs: z.number().min(0).max(1e15),
  node: line,
  from: line.optional(),
  cause: line,
  by: line,
  loss: z.object({ bytes: z.number().optional(), says: line }).optional(),
});
export type SiteEvent = z.infer<typeof eventSchema>;

/** Leaves out a line that a crash has cut short. */
export function parseSiteEvents(text = ''): readonly SiteEvent[] {
  return text.split('\n').flatMap((one) => eventSchema.safeParse(parseJson(one)).data ?? []);
}
