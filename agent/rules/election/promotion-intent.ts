// Restores the attributes that a failed promotion has changed. Before a promotion, the agent saves each node's
// `data-status` in the attribute `promoting` (the promotion intent). Then the agent marks the other nodes as out of
// date. If the data are still on the old timeline afterwards, the promotion did not happen. docs/decisions/0013.
import type { ServerStatus } from '../../../lib/postgres/server/queries.ts';
import { listPeers } from '../../invocation.ts';
import type { RuleArguments } from '../../decision.ts';
import type { Reason } from '../../reasons.ts';
import type { Snapshot } from '../../snapshot.ts';
import type { Step } from '../../steps.ts';
import { setAttribute, setOwnAttribute, readAttribute } from '../attributes.ts';
import {
  formatTimelineId,
  isPromotionOrdered,
  findNodePromotedLater,
  parseTimelineId,
  recordOwnTimeline,
  rogueLockText,
} from './timeline-record.ts';
import { isEligibleDataStatus } from '../sync/standby-record.ts';

/**
 * A promotion that has started: the timeline on which it started, and the earlier `dataStatus` of each node, if the
 * node had one.
 */
type PromotionIntent = { readonly history: string; readonly before: ReadonlyMap<string, string | undefined> };

/**
 * Returns the promotion that has started on this node; undefined if there is none. Also returns undefined if the
 * attribute `promoting` has the value `yes`, which lacks the nodes' earlier data status. Older versions of the agent
 * write that value, and so does a probe that finds a running primary and accepts it (monitor.ts).
 */
export function readPromotionIntent({ snapshot, call }: RuleArguments): PromotionIntent | undefined {
  const [history = '', ...pairs] = (readAttribute(snapshot, call, { node: call.node, key: 'promoting' }) ?? '').split(
    ' ',
  );
  if (parseTimelineId(history) === undefined) return undefined;
  const before = pairs.map((pair): [string, string | undefined] => {
    const at = pair.lastIndexOf('=');
    return [pair.slice(0, at), pair.slice(at + 1) || undefined];
  });
  return { history, before: new Map(before) };
}

/**
 * Returns the step that records the start of a promotion. The step sets the attribute `promoting`. An existing value
 * for the same timeline is not overwritten, because that value has each node's data status from before the first
 * attempt.
 */
export function recordPromotionIntent(answer: ServerStatus, context: RuleArguments): readonly Step[] {
  const { snapshot, call } = context;
  const history = formatTimelineId(answer);
  if (readPromotionIntent(context)?.history === history) return [];
  const before = [call.node, ...listPeers(call)].map(
    (node) => `${node}=${readAttribute(snapshot, call, { node, key: 'dataStatus' }) ?? ''}`,
  );
  return setOwnAttribute(snapshot, call, { key: 'promoting', value: [history, ...before].join(' '), must: true });
}

/**
 * Returns true if the agent must read the timeline from pg_wal. The timeline is needed before a start. A stop or
 * demotion needs the timeline if an administrator or a failed promotion may have promoted the server without setting
 * the attribute `timeline`.
 */
export function needsWalTimeline(action: string, context: RuleArguments): boolean {
  const { postmaster, standbySignal } = context.snapshot;
  if (action === 'start') return postmaster === undefined;
  return (action === 'stop' || action === 'demote') && (!standbySignal || readPromotionIntent(context) !== undefined);
}

/**
 * The steps that record the success of an unfinished promotion, or restore the attributes from before it. `because` is
 * set in the second case.
 */
export type PromotionConclusion = { readonly steps: readonly Step[]; readonly because?: Reason };

/**
 * For a promotion whose result is not recorded yet, returns the steps that record its success or undo its changes of
 * node attributes. The promotion has succeeded if the server was ordered to promote and its data are on a later
 * timeline. Otherwise the promotion counts as failed, but only after the server has stopped, because a running server
 * could still complete the promotion. After a failed promotion the other nodes get their earlier `data-status` back,
 * unless another node has been promoted since.
 */
export function concludePromotion(context: RuleArguments): PromotionConclusion {
  const { snapshot, call } = context;
  const intent = readPromotionIntent(context);
  const now = findCurrentTimeline(intent, snapshot);
  if (intent === undefined || now === undefined) return { steps: [] };
  const end = setOwnAttribute(snapshot, call, { key: 'promoting', value: undefined });
  // This node writes its attribute `timeline` even if another node has meanwhile marked this node as out of date.
  // Otherwise another node could start a timeline with the same number.
  if (now > intent.history && isPromotionOrdered(snapshot))
    return { steps: [...recordOwnTimeline(now, context), ...end] };
  if (isPromotionSuperseded(intent, context)) return { steps: end };
  return snapshot.postmaster === undefined
    ? undoPromotionAttributes(intent, now > intent.history, context)
    : { steps: [] };
}

/**
 * Returns the newest timeline in pg_wal with the system identifier, in the form of `formatTimelineId`; undefined if
 * pg_wal or the CIB could not be read.
 */
function findCurrentTimeline(
  intent: PromotionIntent | undefined,
  { walTimeline, cluster }: Snapshot,
): string | undefined {
  const began = parseTimelineId(intent?.history);
  return began === undefined || walTimeline === undefined || cluster === undefined
    ? undefined
    : formatTimelineId({ timeline: walTimeline, systemIdentifier: began.system });
}

/**
 * Returns true if another node was promoted to a later timeline, or has recorded this node as out of date since this
 * promotion started.
 */
function isPromotionSuperseded({ history, before }: PromotionIntent, context: RuleArguments): boolean {
  const { snapshot, call } = context;
  const own = readAttribute(snapshot, call, { node: call.node, key: 'dataStatus' });
  // An administrator can force the promotion of a node that is out of date (`--accept-loss all`). So an out-of-date
  // `data-status` shows another node's promotion only if the value has changed since this promotion started.
  const isStatusUnchanged = before.get(call.node) === own;
  return (
    findNodePromotedLater(history, context) !== undefined || (!isEligibleDataStatus(own, call) && !isStatusUnchanged)
  );
}

/**
 * Restores the earlier `data-status` of the other nodes. `isRogue`: the data are on a new timeline although the agent
 * has ordered no promotion. With restart_on_promote the function changes nothing, because a promotion by a restart
 * keeps the timeline. An unchanged timeline then does not prove that the promotion has failed.
 */
function undoPromotionAttributes(
  { before }: PromotionIntent,
  isRogue: boolean,
  { snapshot, call }: RuleArguments,
): PromotionConclusion {
  if (call.parameters.restart_on_promote) return { steps: [] };
  const steps = listPeers(call)
    .filter((node) => readAttribute(snapshot, call, { node, key: 'dataStatus' }) === 'DISCONNECT')
    .flatMap((node) => setAttribute(snapshot, call, { node, key: 'dataStatus', value: before.get(node), must: true }));
  const lock: Step = isRogue
    ? { do: 'write file', file: 'PGSQL.lock', content: rogueLockText }
    : { do: 'remove file', file: 'PGSQL.lock' };
  return {
    steps: [...steps, lock, ...setOwnAttribute(snapshot, call, { key: 'promoting', value: undefined })],
    because: { code: 'TAKEN_BACK', peers: listPeers(call).join(' ') },
  };
}
