// The steps of `cfha switchover`. A temporary constraint forbids the promotion of the old primary, so Pacemaker demotes
// it and promotes a standby. If this process dies, a watcher removes the constraint. Pure.
import {
  statusAdvice,
  calculateConstraintExpiry,
  endCommand,
  type CommandStep,
  type CommandProgress,
  buildRunStep,
} from '../region-command.ts';
import {
  isPrimary,
  findNode,
  findPrimaryNode,
  isStreaming,
  getAttribute,
  type View,
} from '../../../lib/pacemaker/cib/region-view.ts';
import { createBanArgv, deleteConstraintArgv } from '../../../lib/pacemaker/cib/temporary-ban.ts';
import { listPromotableNodes } from '../../../lib/pacemaker/standbys.ts';
import { describeSlotResult, listSlotsLeftBehind, recordsHandover } from '../change/consumer-slots.ts';

/** The ID of the constraint that forbids the promotion of the old primary. */
export const constraintId = 'cfha-switchover';
/**
 * The ID of the constraint that forbids the promotion of all nodes except the target, the standby that must become the
 * primary. A two-node region does not need this constraint.
 */
export const targetConstraintId = 'cfha-switchover-target';
/**
 * The time limits of a switchover. `target`: how long only the chosen standby may be promoted. `promotion`: the wait
 * for its promotion. `cancelled`: the wait for any primary after a cancellation. `standby`: the wait until the old
 * primary streams.
 */
const limitSeconds = { target: 30, promotion: 120, cancelled: 90, standby: 60 } as const;

type SwitchedNodes = { readonly old: string; readonly target: string };

/** Returns the step that a stage needs now; undefined if the stage is over, or does not apply. */
type Stage = (view: View, progress: CommandProgress, nodes: SwitchedNodes) => CommandStep | undefined;

/**
 * The stages of a switchover, in their order. A new step is a new stage here, with a line in the plan (switchover.ts).
 * Long work that must precede the shutdown, while clients still write, belongs in ../change/preparation.ts.
 */
const stages: readonly Stage[] = [banOldPrimary, banOtherStandbys, awaitPromotion, admitOtherStandbys, admitOldPrimary];

export function nextSwitchoverStep(view: View, progress: CommandProgress, nodes: SwitchedNodes): CommandStep {
  for (const stage of stages) {
    const step = stage(view, progress, nodes);
    if (step !== undefined) return step;
  }
  return waitForFormerPrimary(view, progress, nodes);
}

function banOldPrimary(_view: View, progress: CommandProgress, { old }: SwitchedNodes): CommandStep | undefined {
  if (progress.done.includes('begin')) return undefined;
  if (progress.stopping) return endCommand(1, 'interrupted; nothing was changed');
  const until = calculateConstraintExpiry(progress);
  const argv = createBanArgv(progress.before, {
    id: constraintId,
    operation: 'eq',
    node: old,
    role: 'Promoted',
    until,
  });
  return buildRunStep('begin', `forbid the promotion of ${old} temporarily`, argv, { kind: constraintId });
}

/**
 * Without this constraint, the agents could elect another standby that has the same WAL. It expires after 30 s, so that
 * another standby can be promoted if the target fails.
 */
function banOtherStandbys(_view: View, progress: CommandProgress, { target }: SwitchedNodes): CommandStep | undefined {
  const { before, done, nowMs } = progress;
  if (listPromotableNodes(before).length <= 2 || done.includes('reserve')) return undefined;
  const id = targetConstraintId;
  const until = new Date(nowMs + limitSeconds.target * 1000);
  const argv = createBanArgv(before, { id, operation: 'ne', node: target, role: 'Promoted', until });
  const says = `permit only the promotion of ${target} for ${limitSeconds.target} s`;
  return buildRunStep('reserve', says, argv, { kind: id });
}

/** Ends when another node than the old primary is promoted, or when the switchover must be cancelled. */
function awaitPromotion(
  view: View,
  progress: CommandProgress,
  { old, target }: SwitchedNodes,
): CommandStep | undefined {
  if (progress.done.includes('release') || progress.done.includes('end')) return undefined;
  const primary = findPrimaryNode(view);
  if (primary !== undefined && primary.name !== old) return undefined;
  if (mustCancel(view, progress, target)) return undefined;
  return { do: 'wait', for: `${target} is promoted`, seconds: limitSeconds.promotion };
}

function admitOtherStandbys(_view: View, { done }: CommandProgress): CommandStep | undefined {
  if (!done.includes('reserve') || done.includes('release')) return undefined;
  const says = 'permit the promotion of the other standbys again';
  return buildRunStep('release', says, deleteConstraintArgv(targetConstraintId));
}

function admitOldPrimary(_view: View, { done }: CommandProgress): CommandStep | undefined {
  if (done.includes('end')) return undefined;
  return buildRunStep('end', 'remove the constraint', deleteConstraintArgv(constraintId));
}

function waitForFormerPrimary(view: View, progress: CommandProgress, pair: SwitchedNodes): CommandStep {
  const { old, target } = pair;
  if (findPrimaryNode(view)?.name !== target) return waitForAnyPrimary(view, progress, pair);
  const isDone = isStreaming(view, findNode(view, old)) || !demotesToStandby(view);
  if (isDone && isPrimary(view, findNode(view, target))) return endWithLossReport(view, pair, progress);
  return progress.sinceMs < limitSeconds.standby * 1000
    ? { do: 'wait', for: `${old} streams as a standby`, seconds: limitSeconds.standby }
    : endCommand(1, `${target} is the primary, but ${old} does not stream`, statusAdvice);
}

/** True if the agent restarts a demoted primary as a standby. Otherwise the demoted server stays stopped. */
export function demotesToStandby(view: View): boolean {
  return view.parameters['demote_to'] === 'standby';
}

/** True if the node to promote has failed or is offline, or if the switchover takes too long or was interrupted. */
function mustCancel(view: View, { before, stopping, sinceMs }: CommandProgress, target: string): boolean {
  const node = findNode(view, target);
  if (node?.online !== true || node.failures > (findNode(before, target)?.failures ?? 0)) return true;
  return stopping || sinceMs >= limitSeconds.promotion * 1000;
}

/**
 * Returns the next step after the target was not promoted: waits until any node is the primary, then fails the command.
 */
function waitForAnyPrimary(view: View, { sinceMs }: CommandProgress, { old, target }: SwitchedNodes): CommandStep {
  const primary = findPrimaryNode(view)?.name;
  const advice = `for the cause, see pacemaker.log on ${target}`;
  if (primary === old) return endCommand(1, `cancelled: ${old} is the primary as before`, advice);
  if (primary !== undefined) return endCommand(1, `${primary} was promoted instead of ${target}`, advice);
  if (sinceMs < limitSeconds.cancelled * 1000)
    return { do: 'wait', for: `${old} or ${target} is promoted`, seconds: limitSeconds.cancelled };
  return endCommand(1, 'there is no primary', statusAdvice);
}

/** `cfha switchover` prints these words after a lossless switchover, and the drills of `cfha verify` expect them. */
export const losslessMessage = 'no data is lost';
/** The same, if the region has unlogged tables with rows. */
export const loggedDataMessage = 'any unlogged tables are empty now, and all other tables are complete';

/**
 * Ends a successful switchover, and reports whether data loss is ruled out. The old primary has published its last LSN
 * in the attribute `handover`. The new primary has published its LSN at the promotion in the attribute `baseline`. Both
 * have 16 hexadecimal digits, so they compare as strings.
 */
function endWithLossReport(view: View, { old, target }: SwitchedNodes, progress: CommandProgress): CommandStep {
  const ended = getAttribute(view, findNode(view, old), 'handover');
  const position = getAttribute(view, findNode(view, target), 'baseline');
  const proven = ended !== undefined && position !== undefined && position > ended;
  const proof = proven
    ? `${progress.emptiesUnlogged === true ? loggedDataMessage : losslessMessage}: the WAL of ${old} ended with the record at ${ended}, and ${target} had WAL up to ${position} at its promotion`
    : `${describeUnprovenEnd(progress.before, target)}: ${old} did not record the end of its WAL`;
  const record = { from: old, to: target, ended, position, proven };
  // Where a clean shutdown records the end, a missing record means a crash.
  const isWhole = (proven || !recordsHandover(view)) && listSlotsLeftBehind(view, progress.before).length === 0;
  const says = [`${target} is the primary`, proof, ...describeSlotResult(view, progress.before)];
  return { do: 'end', code: isWhole ? 0 : 3, says, record };
}

function describeUnprovenEnd(before: View, target: string): string {
  return getAttribute(before, findNode(before, target), 'dataStatus') === 'STREAMING|SYNC'
    ? `${target} was the synchronous standby, so it has each acknowledged commit, but the shutdown was not proved to be clean`
    : 'data loss cannot be ruled out';
}
