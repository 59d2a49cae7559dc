// The protocol between a site and a voter: one JSON line in each direction, over TCP. Each line is signed with an HMAC,
// in the field `seal`. The HMAC covers the message, the receiver's nonce and the voter's address. So a message cannot
// be changed, replayed, or sent to another voter.
import { createHmac, timingSafeEqual } from 'node:crypto';
import * as z from 'zod';
import { parseJson } from '../../lib/json.ts';
import { limits } from '../../lib/limits.ts';
import { deriveHmacKey, protocolVersion, type MessageDirection } from './voter-keys.ts';
import { siteNames, type SiteName } from '../config/site-name.ts';
import type { LeaseRequest, VoterAnswer, VoterRecord } from './voter.ts';

/**
 * Maps the names of the operations in protocol version 2 to their names in the code. The protocol's names must not
 * change, because other releases of cfha use them. Likewise, messages and records on disk use `held` for the field
 * `renewed`. Only this file translates the names.
 */
const operationsByWireName = {
  look: 'read',
  hold: 'renew',
  take: 'acquire',
  back: 'cancel',
  yield: 'release',
  try: 'probe',
} as const satisfies Record<string, LeaseRequest['operation']>;
type WireOperation = keyof typeof operationsByWireName;
const wireOperations = Object.keys(operationsByWireName) as WireOperation[];

const siteSchema = z.enum(['first', 'second']);
const epochSchema = z.number().int().min(0).max(1e12);
const durationMsSchema = z.number().min(0).max(3_600_000);
const nonceSchema = z.string().regex(/^[0-9a-f]{32}$/);

const requestSchema = z
  .strictObject({
    what: z.enum(wireOperations),
    site: siteSchema,
    epoch: epochSchema,
    attempt: z.string().max(64),
    leaseMs: durationMsSchema,
  })
  .transform(({ what, ...rest }) => ({ ...rest, operation: operationsByWireName[what] }));
const signedRequestSchema = z.strictObject({ nonce: nonceSchema, request: requestSchema });
export const voterAnswerSchema = z
  .strictObject({
    granted: z.boolean(),
    epoch: epochSchema,
    holder: siteSchema.optional(),
    held: z.boolean(),
    waitMs: durationMsSchema,
  })
  .transform(({ held, ...rest }) => ({ ...rest, renewed: held }));
const voterRecordSchema = z
  .object({
    epoch: epochSchema,
    holder: siteSchema.optional(),
    attempt: z.string(),
    held: z.boolean().default(false),
    leaseMs: durationMsSchema,
  })
  .transform(({ held, holder, ...rest }) => ({ ...rest, holder, renewed: held }));

/** Converts a lease request to the field names and operation names that are sent over the network. */
export function toWireRequest({ operation, ...rest }: LeaseRequest): object {
  return { what: wireOperations.find((word) => operationsByWireName[word] === operation), ...rest };
}

/** Converts a voter's answer to the field names that are sent over the network. */
export function toWireAnswer({ renewed, ...rest }: VoterAnswer): object {
  return { ...rest, held: renewed };
}

/** Returns a voter's record as the text of its file, /var/lib/cfha/global-keeper.json. */
export function formatVoterRecord({ epoch, holder, attempt, renewed, leaseMs }: VoterRecord): string {
  return `${JSON.stringify({ epoch, holder, attempt, held: renewed, leaseMs })}\n`;
}

/** Parses the text of a voter's file. Returns undefined if the file is damaged. */
export function parseVoterRecord(text: string): VoterRecord | undefined {
  return voterRecordSchema.safeParse(parseJson(text)).data;
}

const signedLineSchema = z.strictObject({ body: z.string().max(1000), seal: z.string().regex(/^[0-9a-f]{64}$/) });

export const maxLineLength = limits.voterLine.max;

/**
 * The inputs of a message's HMAC, apart from the message text. `voter`: the voter's address in global.yaml. `key`: that
 * voter's key.
 */
export type HmacInputs = {
  readonly key: Buffer;
  readonly voter: string;
  readonly direction: MessageDirection;
  readonly site: SiteName;
  /** In a request, the voter's nonce. In an answer, the site's nonce followed by the voter's nonce. */
  readonly nonce: string;
};

function calculateHmac({ key, voter, direction, site, nonce }: HmacInputs, body: string): string {
  const covered = [protocolVersion, direction, voter, site, nonce, body].join('\n');
  return createHmac('sha256', deriveHmacKey(key, direction, site))
    .update(covered)
    .digest('hex');
}

export function signLine(hmacInputs: HmacInputs, value: unknown): string {
  const body = JSON.stringify(value);
  return `${JSON.stringify({ body, seal: calculateHmac(hmacInputs, body) })}\n`;
}

/** Returns the value in a signed line; undefined if the line is malformed or its HMAC is wrong. */
export function verifyLine(hmacInputs: HmacInputs, line: string): unknown {
  const read = signedLineSchema.safeParse(parseJson(line));
  if (!read.success) return undefined;
  const { body, seal: given } = read.data;
  return timingSafeEqual(Buffer.from(given), Buffer.from(calculateHmac(hmacInputs, body)))
    ? parseJson(body)
    : undefined;
}

/**
 * Returns the request in a signed line; undefined unless the line is signed with the key of the site that the request
 * names.
 */
export function verifyRequest(
  hmacInputs: Pick<HmacInputs, 'key' | 'voter' | 'nonce'>,
  line: string,
): z.infer<typeof signedRequestSchema> | undefined {
  for (const name of siteNames) {
    const read = signedRequestSchema.safeParse(verifyLine({ ...hmacInputs, direction: 'request', site: name }, line));
    if (read.success) return read.data.request.site === name ? read.data : undefined;
  }
  return undefined;
}

/** Returns the line that a voter sends when a site connects: the protocol version and the voter's nonce. */
export function formatGreeting(nonce: string): string {
  return `cfha-pair ${protocolVersion} ${nonce}\n`;
}

/**
 * Parses a voter's first line. Returns the voter's nonce, or why this site cannot use the voter. A line with only a
 * nonce comes from a voter with protocol version 1.
 */
export function parseGreeting(line: string): { readonly nonce: string } | { readonly because: string } {
  const [, version, nonce] = /^(?:cfha-pair (\d{1,3}) )?([0-9a-f]{32})$/.exec(line) ?? [];
  if (nonce === undefined) return { because: 'does not answer as a voter: another program listens on witnesses.port' };
  if (version === String(protocolVersion)) return { nonce };
  return {
    because: `has version ${version ?? 1} of the protocol, and this host has version ${protocolVersion}: install the same version of cfha on both hosts`,
  };
}
