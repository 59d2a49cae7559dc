// The file in which a standby keeps its `Evidence`. A reboot removes the file: the standby cannot know what happened
// while it was off.
import * as z from 'zod';
import { monotonicMs, timeOfDayMs } from '../../lib/host/clock.ts';
import { readText } from '../../lib/host/files/disk.ts';
import { parseJson } from '../../lib/json.ts';
import { evidenceFile } from '../paths.ts';
import { noEvidence, type Evidence } from '../rules/loss/bound.ts';
import { writePublicFile } from './public-file.ts';

export type Moment = { readonly monotonicMs: number; readonly timeOfDayMs: number };
export type SavedEvidence = {
  readonly at: Moment;
  readonly evidence: Evidence;
  /** The logical slots that the primary had when it last answered. */
  readonly primarySlots?: readonly string[] | undefined;
};

export const readMoment = (): Moment => ({ monotonicMs: monotonicMs(), timeOfDayMs: timeOfDayMs() });

/**
 * The monotonic clock stops while a machine is suspended, and the time of day can be set back. So the longer time
 * counts.
 */
export function calculateElapsedMs(from: Moment, to: Moment): number {
  return Math.max(0, to.monotonicMs - from.monotonicMs, to.timeOfDayMs - from.timeOfDayMs);
}

const lsnSchema = z.string().regex(/^\d+$/).transform(BigInt);
const fileSchema = z.object({
  at: z.object({ monotonicMs: z.number(), timeOfDayMs: z.number() }),
  evidence: z.object({
    samples: z.array(z.object({ position: lsnSchema, ageMs: z.number() })),
    ownEnd: lsnSchema.optional(),
    primaryEnd: lsnSchema.optional(),
    wasClosed: z.boolean(),
    silentMs: z.number().optional(),
    shutMs: z.number().optional(),
  }),
  primarySlots: z.array(z.string()).optional(),
});

/** A missing or damaged file is no evidence. */
export function readEvidence(): SavedEvidence {
  return fileSchema.safeParse(parseJson(readText(evidenceFile))).data ?? { at: readMoment(), evidence: noEvidence };
}

export function saveEvidence(saved: SavedEvidence): void {
  const text = JSON.stringify(saved, (_, value: unknown) => (typeof value === 'bigint' ? String(value) : value));
  writePublicFile(evidenceFile, `${text}\n`);
}
