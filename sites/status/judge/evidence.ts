// The facts with which any host can judge a site. They come over the network, so they have a schema. Pure.
import { storageStates } from '../../../lib/host/storage/storage-condition.ts';
import type { CommitResult } from '../../../status/facts/commit.ts';
import { entriesSchema, type Topic } from '../../../status/facts/topic.ts';
import { changesTopic } from '../../../status/facts/topics/changes.ts';
import type { Remedy } from '../../../status/judge/finding.ts';

import * as z from 'zod';

const text = z.string();
const texts = z.array(text).readonly();
const action = {
  action: text,
  node: text.optional(),
  lossy: z.literal(true).exactOptional(),
  successor: text.exactOptional(),
};
const step = { step: text, limit: z.number() };

const remedySchema: z.ZodType<Remedy> = z.union([
  z.object({ kind: z.enum(['act', 'act if lasting']), ...action }),
  z.object({ kind: z.literal('act if stalled'), ...action, ...step }),
  z.object({ kind: z.literal('wait'), ...step }),
]);

const commitSchema: z.ZodType<CommitResult> = z.union([
  z.object({ outcome: z.literal('committed'), readOnly: texts }),
  z.object({ outcome: z.literal('waits'), seconds: z.number(), event: text.nullable() }),
  z.object({ outcome: z.literal('full') }),
  z.object({ outcome: z.literal('read-only'), databases: texts }),
  z.object({ outcome: z.enum(['failed', 'untested', 'refused']), because: text }),
]);

export const writablePlaces = ['here', 'in this region', 'there, if its gate is open', 'nowhere'] as const;

/** What the status tests beyond a look of the watch. */
const testsSchema = z.object({
  /** PostgreSQL's systemd service. */
  unit: text.optional(),
  /** The time of day, in ms since 1970. */
  atMs: z.number().optional(),
  address: text.optional(),
  verifiesCertificates: z.boolean().optional(),
  /** Null if a change has asked, which wants the remedies and not the advice to wait for itself. */
  changes: changesTopic.schema.nullish(),
  commit: commitSchema.optional(),
  measurements: entriesSchema.optional(),
  isReplayPaused: z.boolean().optional(),
  isWatchStalled: z.boolean().optional(),
  gateFailure: text.optional(),
  /** The addresses of the voters that cannot record a vote, and of those that answer without knowing that test. */
  voters: z.object({ failing: texts, untested: texts }).optional(),
});
export type SiteTests = Readonly<z.infer<typeof testsSchema>>;

export const evidenceSchema = testsSchema.extend({
  /** Where the roles and the gate admit clients. */
  admits: z.enum(writablePlaces),
  /** The advice on the roles. */
  next: z.object({ sentence: text, remedy: remedySchema.optional() }).optional(),
  /** The sites that are promoted without an administrator. */
  successors: texts,
  isPaused: z.boolean(),
  isRegionPaused: z.boolean(),
  isOtherShut: z.boolean(),
  /** Whether the other server gives no sign of life. */
  isOtherSilent: z.boolean().optional(),
  /** Whether WAL flows between the sites, as far as this host sees. Missing in the reports of cfha 1.2.0 and before. */
  stream: z.enum(['flows', 'broken', 'unknown']).optional(),
  /** Whether the watch has recorded that this standby streams from the present primary. */
  isEligible: z.boolean(),
  excessiveLoss: text.optional(),
  storage: z.object({ state: z.enum(storageStates), seconds: z.number(), detail: text }).optional(),
});
export type SiteEvidence = Readonly<z.infer<typeof evidenceSchema>>;

const warningsSchema = z.array(
  z.object({ code: text, node: text.optional(), says: text, todo: remedySchema.optional() }),
);
export const warningsTopic: Topic<z.infer<typeof warningsSchema>> = {
  name: 'warnings',
  subject: 'its slots and its archiving',
  schema: warningsSchema,
};
