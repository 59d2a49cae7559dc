// What the nodes have measured about themselves, by topic. A topic without a fresh measurement is unknown. Pure.
import * as z from 'zod';
import { getOwn } from '../../lib/own-property.ts';
import { findValueForNode } from '../../lib/pacemaker/node-name.ts';
import { recordOf } from '../../lib/record-schema.ts';

export type Topic<T> = {
  /**
   * The key in the published value. Other versions of cfha read it, so a topic with an incompatible schema needs a new
   * name.
   */
  readonly name: string;
  /** Completes "db2 has not measured …". */
  readonly subject: string;
  readonly schema: z.ZodType<T>;
  /** True if a measurement holds only for the role in which the node has made it. */
  readonly perRole?: boolean;
};

/**
 * One published topic. `failure`: why there is no value. `role`: the node's role at the time, for a topic that depends
 * on it.
 */
export type Entry = {
  readonly value?: unknown;
  readonly failure?: string | undefined;
  readonly role?: string | undefined;
  /** The request for new measurements that stood when this one began. */
  readonly request?: string | undefined;
  /** The greatest age of the value, in seconds. */
  readonly within?: number | undefined;
};

/** The key `turns` of a value that is renewed in parts: the number of measurements that renew all of it. */
export const turnsSchema = z.number().optional();

const renewedInPartsSchema = z.object({ turns: turnsSchema });

export const countTurns = (value: unknown): number => renewedInPartsSchema.safeParse(value).data?.turns ?? 1;

/** Returns the greatest age of any part of the value, in seconds. */
export function findMaxAgeSeconds({ value, within }: Entry): number | undefined {
  return within && within * countTurns(value);
}

/** The entries by node and topic. A node that publishes nothing is absent. */
export type Measurements = Readonly<Record<string, Readonly<Record<string, Entry>>>>;

export type Reading<T> = { readonly value: T } | { readonly unknown: string };

export type MeasuredNode = { readonly name: string; readonly online: boolean; readonly role: string | undefined };

/** Undefined if the node publishes nothing. */
export function readEntries(
  measurements: Measurements | undefined,
  node: MeasuredNode,
): Measurements[string] | undefined {
  return node.online ? findValueForNode(measurements, node.name) : undefined;
}

export function readTopic<T>(measurements: Measurements | undefined, node: MeasuredNode, topic: Topic<T>): Reading<T> {
  const entries = readEntries(measurements, node);
  if (entries === undefined)
    return { unknown: `${node.name} publishes no measurements: no watcher of this version of cfha works there` };
  const reading = parseEntry(getOwn(entries, topic.name) ?? {}, node, topic);
  return 'value' in reading ? reading : { unknown: `${node.name} has not measured ${topic.subject}${reading.unknown}` };
}

function parseEntry<T>({ value, failure, role }: Entry, node: MeasuredNode, topic: Topic<T>): Reading<T> {
  if (failure !== undefined) return { unknown: `: ${failure}` };
  if (value === undefined || (topic.perRole === true && role !== node.role)) return { unknown: ' yet' };
  const parsed = topic.schema.safeParse(value);
  return parsed.success ? { value: parsed.data } : { unknown: ' in a form that this version of cfha reads' };
}

export const entriesSchema = recordOf(
  z.object({
    value: z.unknown().optional(),
    failure: z.string().optional(),
    role: z.string().optional(),
    request: z.string().optional(),
    within: z.number().optional(),
  }),
);
