// Decides when the watcher clears a failure of PostgreSQL, so that the node rejoins before failure-timeout. Pure. See docs/decisions/0029.
import { findNode, findPrimaryNode, isPrimary, type NodeView, type View } from '../../lib/pacemaker/cib/region-view.ts';
import { isTrue } from '../../lib/pacemaker/cib/values.ts';
import { readLastFailure, type LastFailure } from '../../lib/pacemaker/last-failure.ts';
import { hasClearableFailure } from '../../status/judge/nodes/clearable-failure.ts';
import type { LocalView } from './rules.ts';

/** The waits after the first failures in a row. Each further failure lasts until failure-timeout. */
const backOffSeconds: readonly number[] = [0, 15, 30];
/** A row of failures ends when the node has had none for this time. */
const rowEndSeconds = 600;

/**
 * True if the node's server has stopped, and another node serves as the primary. Any sooner, a cleared failure could make Pacemaker restart
 * the failed primary in place, or delay the promotion.
 */
function isRecoveryComplete(view: View, own: NodeView): boolean {
  const hasStopped = own.role === undefined && own.pendingOperation === undefined && !own.failing;
  return hasStopped && hasServingPrimary(view);
}

function hasServingPrimary(view: View): boolean {
  const primary = findPrimaryNode(view);
  if (primary === undefined || !isPrimary(view, primary)) return false;
  const hasAddress = view.vip === undefined || findNode(view, view.vip.on ?? '') === primary;
  return hasAddress && primary.online && primary.pendingOperation === undefined;
}

function isManaged({ quorate, maintenance, meta }: View, { attributes }: NodeView): boolean {
  const isInMaintenance = maintenance || isTrue(meta['maintenance']) || isTrue(attributes['maintenance']);
  return quorate && !isInMaintenance && isTrue(meta['is-managed'], true);
}

function countFailure({ attributes, reason = 'no reason is recorded' }: NodeView, at: number): LastFailure {
  const last = readLastFailure(attributes);
  if (last?.at === at) return last;
  const before = last !== undefined && at - last.at < rowEndSeconds ? last.inRow : 0;
  return { at, inRow: before + 1, cause: reason };
}

/** `record`: the failure, unless the node's attribute has it already. */
export type ClearingStep = { readonly do: 'nothing' | 'wait' | 'back off' | 'clear'; readonly record?: LastFailure };

/**
 * Returns the next step for this node. A failure is recorded before it is cleared, so that it stays visible, and a restarted watcher
 * still backs off. `nowMs`: in ms since 1970.
 */
export function findClearingStep({ view, node }: LocalView, nowMs: number): ClearingStep {
  const own = findNode(view, node);
  if (own?.failedAt === undefined || !hasClearableFailure(view, own) || !isManaged(view, own)) return { do: 'nothing' };
  if (!isRecoveryComplete(view, own)) return { do: 'wait' };
  const failure = countFailure(own, own.failedAt);
  const isRecorded = readLastFailure(own.attributes)?.at === failure.at;
  return { do: selectStepByTime(failure, nowMs), ...(isRecorded ? {} : { record: failure }) };
}

/** The time of a failure comes from the clock of the node that schedules, which may be ahead. */
function selectStepByTime({ at, inRow }: LastFailure, nowMs: number): 'clear' | 'back off' {
  const waitSeconds = backOffSeconds[inRow - 1] ?? Infinity;
  return Math.max(0, nowMs / 1000 - at) >= waitSeconds ? 'clear' : 'back off';
}
