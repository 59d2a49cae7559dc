// Validates the output of `cfha sites status --json` that another host has sent. Unknown keys are dropped, and each
// text becomes one line.
import * as z from 'zod';
import { cleanLine } from '../../lib/host/foreign-text.ts';
import { parseJson } from '../../lib/json.ts';
import type { PairStatus } from '../rules/pair-status.ts';
import { promotionSchema } from '../site/promotion-record.ts';
import { evidenceSchema, writablePlaces } from './judge/evidence.ts';

const line = z.string().transform((text) => cleanLine(text));
const lines = z.array(line).max(100);
const count = z.int().min(0);
const bytes = z.string().regex(/^\d{1,20}$/);
const flag = z.boolean();
const walPositionFields = { timeline: count.exactOptional(), position: line.exactOptional() };

/** Also cleans the keys, because some are printed. */
function cleanTexts(value: unknown): unknown {
  const clean = (one: unknown, depth: number): unknown => {
    if (typeof one === 'string') return cleanLine(one);
    if (typeof one !== 'object' || one === null) return one;
    if (depth > 10) return undefined;
    if (Array.isArray(one)) return one.map((each) => clean(each, depth + 1));
    return Object.fromEntries(Object.entries(one).map(([key, each]) => [cleanLine(key), clean(each, depth + 1)]));
  };
  return clean(value, 0);
}

const statusSchema = z.object({
  here: z.object({
    host: line,
    site: z.enum(['first', 'second']),
    epoch: count,
    ...walPositionFields,
    region: z.object({ name: line, role: z.enum(['leading', 'waiting', 'following']).exactOptional() }).exactOptional(),
    server: z.enum(['stopped', 'starting', 'standby', 'primary', 'hung']),
    gate: z.enum(['open', 'closed', 'absent']),
  }),
  there: z.object({ host: line, server: line, ...walPositionFields }),
  lag: z.object({ bytes, seconds: z.number().exactOptional() }).exactOptional(),
  witnesses: z
    .object({ answer: count, of: count, needed: count, epoch: count, silent: lines.exactOptional() })
    .exactOptional(),
  lease: z.object({ holder: line.nullable(), ownVoter: flag }).exactOptional(),
  promises: z.object({ promised: lines, notPromised: lines }).exactOptional(),
  outside: z.object({ reached: count, tried: count }).exactOptional(),
  kept: z
    .object({ from: line.nullable(), bytes, limit: bytes.nullable(), lost: flag, small: flag, foreign: flag })
    .exactOptional(),
  watch: z.enum(['runs', 'stopped', 'cron']).exactOptional(),
  guard: z.enum(['runs', 'stopped']).exactOptional(),
  promotion: promotionSchema.exactOptional(),
  archive: lines.exactOptional(),
  writable: z.enum(writablePlaces),
  // Evidence in the form of a later release counts as none.
  evidence: z.preprocess(cleanTexts, evidenceSchema).optional().catch(undefined),
  todo: line,
  code: z.literal([0, 3, 4]),
});

/** Returns the status of a site; undefined if the text is not such a status. */
export function parseStatus(text: string): PairStatus | undefined {
  return statusSchema.safeParse(parseJson(text)).data;
}
