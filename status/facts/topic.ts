// What the nodes have measured about themselves, by topic. A topic without a fresh measurement is unknown. Pure.
import type * as z from 'zod';
import { getOwn } from '../../lib/own-property.ts';
import type { NodeView } from '../../lib/pacemaker/cib/region-view.ts';
import { findValueForNode } from '../../lib/pacemaker/node-name.ts';
import type { Problem } from '../../meta/status-problems.ts';
import { adviseIfLasting } from '../judge/advice/selection.ts';

export type Topic<T> = {
  /** The key in the published value. Other versions of cfha read it, so a topic with an incompatible schema needs a new name. */
  readonly name: string;
  /** Completes "db2 has not measured …". */
  readonly subject: string;
  readonly schema: z.ZodType<T>;
  /** True if a measurement holds only for the role in which the node has made it. */
  readonly perRole?: boolean;
};

/** One published topic. `failure`: why there is no value. `role`: the node's role at the time, for a topic that depends on it. */
export type Entry = {
  readonly value?: unknown;
  readonly failure?: string | undefined;
  readonly role?: string | undefined;
};

/** The entries by node and topic. A node that publishes nothing is absent. */
export type Measurements = Readonly<Record<string, Readonly<Record<string, Entry>>>>;

export type Reading<T> = { readonly value: T } | { readonly unknown: string };

type MeasuredNode = Pick<NodeView, 'name' | 'online' | 'role'>;

export function readTopic<T>(measurements: Measurements | undefined, node: MeasuredNode, topic: Topic<T>): Reading<T> {
  const entries = node.online ? findValueForNode(measurements, node.name) : undefined;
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

/**
 * Returns the problems that `judge` finds in a node's measurement, or NOT_MEASURED if there is none. Returns nothing if the caller judges
 * the CIB alone, and so has not asked for `measurements`.
 */
export function judgeTopic<T>(
  measurements: Measurements | undefined,
  { node, topic }: { readonly node: MeasuredNode; readonly topic: Topic<T> },
  judge: (value: T) => readonly Problem[],
): readonly Problem[] {
  if (measurements === undefined) return [];
  const reading = readTopic(measurements, node, topic);
  if ('value' in reading) return judge(reading.value);
  const todo =
    findValueForNode(measurements, node.name) === undefined
      ? `cfha watcher --install, on ${node.name}`
      : adviseIfLasting(
          `repair what keeps ${node.name} from measuring ${topic.subject}; the measurement repeats by itself`,
        );
  return [{ code: 'NOT_MEASURED', node: node.name, says: `unknown: ${reading.unknown}`, todo }];
}
