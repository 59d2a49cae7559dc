// The steps for which an administrator may have to wait. The CIB has no start time for most of them, and its other
// times come from the clocks of other nodes. So each watcher times the steps by its own monotonic clock. Pure.
import * as z from 'zod';
import { getOwn } from '../../../lib/own-property.ts';
import { findPrimaryNode, getAttribute, type NodeView, type View } from '../../../lib/pacemaker/cib/region-view.ts';
import { recordOf } from '../../../lib/record-schema.ts';
import { readTopic, type Measurements, type Topic } from '../topic.ts';
import { isRecordedEligible } from '../../judge/cluster/promotion-loss.ts';
import { isFollowing, listStreamingSuccessors } from '../../../lib/pacemaker/standbys.ts';

const timeSchema = z.object({
  /** The time since the step began or last advanced. */
  seconds: z.number(),
  advances: z.boolean().optional(),
  /** Pacemaker's timeout for the step, in seconds. */
  limit: z.number().optional(),
  /** The last error with which the step has failed. */
  cause: z.string().optional(),
});

export type StepTime = z.infer<typeof timeSchema>;
/** The keys are those of `listSteps`. */
export type StepTimes = Readonly<Record<string, StepTime>>;

export const stepsTopic: Topic<StepTimes> = {
  name: 'steps',
  subject: 'the steps under way',
  schema: recordOf(timeSchema),
};

/** `progress`: a text that changes when the step advances. */
export type Step = Pick<StepTime, 'limit' | 'cause'> & { readonly key: string; readonly progress?: string | undefined };

export function listSteps(view: View): readonly Step[] {
  const ofNodes = view.nodes.flatMap((node) => {
    const progress = getAttribute(view, node, 'rejoin');
    const state = node.online
      ? (node.pendingOperation ?? nameUnfinishedState(view, node))
      : (node.lost ?? node.unseen) === true && 'fencing';
    return [
      ...(state === false ? [] : [{ key: `${state} ${node.name}` }]),
      ...(progress === undefined ? [] : [{ key: `rejoin ${node.name}`, progress }]),
    ];
  });
  const isBusy = view.nodes.some((node) => (node.online ? node.pendingOperation === 'promote' : node.lost));
  const isElecting =
    !isBusy && findPrimaryNode(view) === undefined && view.nodes.some(({ role }) => role !== undefined);
  const constraints = view.bans
    .filter(({ id }) => id.startsWith('cfha-'))
    .map(({ id }) => ({ key: `constraint ${id}` }));
  const streaming = view.parameters['rep_mode'] === 'sync' ? listStreamingSuccessors(view) : [];
  const awaitsSync = streaming.length > 0 && !streaming.some((node) => isRecordedEligible(view, node));
  return [
    ...ofNodes,
    ...(awaitsSync ? [{ key: 'synchronous' }] : []),
    ...(isElecting ? [{ key: 'election' }] : []),
    ...constraints,
  ];
}

function nameUnfinishedState(view: View, node: NodeView): string | false {
  if (node.role === undefined) return 'stopped';
  if (node.failing) return 'failure';
  if (node.role === 'Promoted') return getAttribute(view, node, 'status') !== 'PRI' && 'promoted';
  return findPrimaryNode(view) !== undefined && !isFollowing(view, node) && 'stream';
}

/** Pacemaker logs each published change, so the time gets coarser as it grows. */
function roundDown(seconds: number): number {
  const unit = seconds < 60 ? 5 : 2 ** Math.floor(Math.log2(seconds / 60)) * 15;
  return Math.floor(seconds / unit) * unit;
}

/** Returns a function that takes the present steps and the clock, and gives the time of each step. */
export function createStepClock(): (steps: readonly Step[], nowMs: number) => StepTimes {
  let known: readonly (Step & { readonly sinceMs: number; readonly advances?: boolean })[] = [];
  return (steps, nowMs) => {
    known = steps.map((step) => {
      const last = known.find(({ key }) => key === step.key) ?? { ...step, sinceMs: nowMs };
      const progress = step.progress ?? last.progress;
      const advanced = progress === (last.progress ?? progress) ? {} : { sinceMs: nowMs, advances: true };
      return { ...last, ...step, progress, cause: step.cause ?? last.cause, ...advanced };
    });
    return Object.fromEntries(
      known.map(({ key, sinceMs, advances, limit, cause }) => [
        key,
        { seconds: roundDown((nowMs - sinceMs) / 1000), advances, limit, cause },
      ]),
    );
  };
}

/**
 * Returns the time of each present step; nothing if no node times the steps. A step that no watcher has seen yet has
 * just started. The longest time counts, because a watcher that has restarted has missed the beginning. But only one
 * node may see that a step advances.
 */
export function combineStepTimes(view: View, measurements: Measurements): StepTimes {
  const all = view.nodes
    .map((node) => readTopic(measurements, node, stepsTopic))
    .flatMap((one) => ('value' in one ? [one.value] : []));
  if (all.length === 0) return {};
  return Object.fromEntries(
    listSteps(view).map(({ key }) => {
      const times = all.flatMap((one) => getOwn(one, key) ?? []).toSorted((a, b) => a.seconds - b.seconds);
      const time = times.find(({ advances }) => advances) ?? times.at(-1) ?? { seconds: 0 };
      return [key, { ...time, cause: times.find(({ cause }) => cause !== undefined)?.cause }];
    }),
  );
}
