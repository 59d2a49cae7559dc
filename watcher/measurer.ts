// Repeats the measurement of one topic, and lets its result expire.
import { findNode, findPrimaryNode, getAttribute, type NodeView, type View } from '../lib/pacemaker/cib/region-view.ts';
import { readRequest } from '../status/facts/request.ts';
import type { WatcherContext } from './region.ts';
import { countTurns, type Entry, type Topic } from '../status/facts/topic.ts';
import { formatErrorMessage } from '../lib/host/system-error.ts';

export type MeasureContext = Pick<WatcherContext, 'exec' | 'log' | 'signal'> &
  Awaited<ReturnType<WatcherContext['readRegion']>>;

export type Measurer<T = unknown> = {
  readonly topic: Topic<T>;
  /** The pause between two measurements. A change of any node's role, or a request, ends the pause. */
  readonly intervalMs: number;
  /** While a measurement takes longer than this, the topic is unknown. No second measurement starts meanwhile. */
  readonly limitMs: number;
  /**
   * Returns undefined if there is nothing to measure. Pacemaker logs each change, so the value must be constant while
   * all is well.
   */
  readonly measure: (context: MeasureContext) => Promise<T | undefined>;
  /** True after a fault, whose repair should show sooner than after the usual pause. */
  readonly isUrgent?: () => boolean;
  /** The pause while no command asks for the status; only for a result for which no action waits. */
  readonly restMs?: number;
};

export type Measuring = {
  readonly name: string;
  /** Starts a measurement if one is due, and does not wait for it. */
  readonly advance: (context: MeasureContext, isResting?: boolean) => void;
  /** True if the present value is older than `intervalMs` allows, because of a rest. */
  readonly isBehind: () => boolean;
  readonly readEntry: (isResting?: boolean) => Entry;
};

export const longRestMs = 300_000;
const retryMs = 5000;

/** Each topic asks for this text at each tick. */
const descriptions = new WeakMap<View, string>();

function describeNodes({ view }: Pick<MeasureContext, 'view'>): string {
  const describe = (node: NodeView) => [
    node.online,
    node.role,
    node.pendingOperation,
    getAttribute(view, node, 'recovery') === undefined,
  ];
  const text = descriptions.get(view) ?? view.nodes.map(describe).join();
  descriptions.set(view, text);
  return text;
}

export function describeRoles(context: Pick<MeasureContext, 'view'>): string {
  return describeNodes(context) + readRequest(context.view);
}

/** The removal of a request asks for nothing: the change of the primary that follows it needs the processor. */
export const hasNewRequest = ({ view }: Pick<MeasureContext, 'view'>, known = ''): boolean =>
  !['', known].includes(readRequest(view));

type Schedule = Omit<Measurer, 'topic'> & { readonly topic: Pick<Topic<unknown>, 'name' | 'perRole'> };

export function startMeasuring(schedule: Schedule, readClockMs: () => number): Measuring {
  const { topic, intervalMs, limitMs, measure, isUrgent, restMs = intervalMs } = schedule;
  let entry: Entry = {};
  let startedMs: number | undefined;
  /** A resting node may put the next measurement off until `latestMs`. */
  let dueMs = 0;
  let latestMs = 0;
  let measuredSinceRest = Infinity;
  let turns = 1;
  let roles = '';
  let request: string | undefined;
  const run = async (context: MeasureContext): Promise<void> => {
    startedMs = readClockMs();
    roles = describeNodes(context);
    request = readRequest(context.view) || undefined;
    const role = topic.perRole === true ? findNode(context.view, context.node)?.role : undefined;
    entry = await Promise.try(measure, context).then(
      (value) => ({ value, role, request }),
      (error: unknown) => ({ failure: formatErrorMessage(error), request }),
    );
    const isRetry = entry.failure !== undefined || isUrgent?.() === true;
    dueMs = readClockMs() + (isRetry ? Math.min(intervalMs, retryMs) : intervalMs);
    latestMs = isRetry ? dueMs : dueMs + restMs - intervalMs;
    measuredSinceRest += 1;
    turns = countTurns(entry.value);
    startedMs = undefined;
  };
  const hasNews = (context: MeasureContext): boolean =>
    roles !== describeNodes(context) || hasNewRequest(context, request);
  const isOverdue = (): boolean => readClockMs() - (startedMs ?? Infinity) > limitMs;
  return {
    name: topic.name,
    advance: (context, isResting = false) => {
      if (startedMs !== undefined) return;
      const nowMs = readClockMs();
      // After a time without measurements, as in a suspended process, the last result says nothing about the present.
      if (nowMs > dueMs + limitMs + retryMs) {
        entry = {};
        latestMs = 0;
      }
      if (hasNews(context) || nowMs >= (isResting ? latestMs : dueMs)) void run(context);
      else if (nowMs >= dueMs) {
        dueMs = nowMs;
        measuredSinceRest = 0;
      }
    },
    isBehind: () => measuredSinceRest === 0 && !isOverdue(),
    readEntry: (isResting = false) => {
      if (isOverdue()) return { failure: `no result within ${limitMs / 1000} s` };
      if (!('value' in entry)) return entry;
      const hasRested = isResting || measuredSinceRest < turns;
      return { ...entry, within: Math.ceil(((hasRested ? restMs : intervalMs) + limitMs) / 1000) };
    },
  };
}

/** True if this node's server runs, and no change of roles concerns it. */
export function isSettled({ view, node }: MeasureContext): boolean {
  const own = findNode(view, node);
  const work = own?.pendingOperation ?? getAttribute(view, own, 'recovery');
  return own?.role !== undefined && work === undefined && findPrimaryNode(view) !== undefined;
}
