// cfha switchover: Pacemaker demotes the primary and promotes a standby, without data loss. A temporary constraint
// forbids the promotion of the old primary. If this process dies, a watcher removes the constraint.
import { findMaintenanceObjection } from '../../status/judge/cluster/pause-text.ts';
import { readPromotionObstacle } from '../../status/judge/nodes/standby-obstacle.ts';
import { formatRemedy } from '../../status/report/wording.ts';
import {
  describeRoleChangeWait,
  endCommand,
  firstDefined,
  buildRefusal,
  type CommandStep,
  type CommandPlan,
  type CommandProgress,
  type RegionCommand,
  refuseIf,
  buildRunStep,
} from '../region-command.ts';
import {
  isPrimary,
  getNodeName,
  findNode,
  findPrimaryNode,
  isStreaming,
  getAttribute,
  type NodeView,
  type View,
} from '../../lib/pacemaker/cib/region-view.ts';
import { quorumRemedy } from '../../meta/status/problems.ts';
import { findDamagedNodes } from '../../status/judge/nodes/job-findings.ts';
import { isRecordedEligible } from '../../status/judge/cluster/promotion-loss.ts';
import { createBanArgv, deleteConstraintArgv } from '../../lib/pacemaker/cib/temporary-ban.ts';
import { nodeChangeAdvice, parseNodeChangeId } from '../../lib/pacemaker/node-change.ts';
import { listPromotableNodes } from '../../lib/pacemaker/standbys.ts';
import { isReader } from '../../lib/pacemaker/node-roles.ts';
import {
  describeSlotCarry,
  describeSlotResult,
  listSlotsLeftBehind,
  recordsHandover,
  refuseSlotLoss,
} from '../change/consumer-slots.ts';
import { refuseBlockedShutdown } from './shutdown-blockers.ts';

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

/**
 * Returns the command `cfha switchover`. `until`: when the temporary location constraint expires. `blockers`: what
 * would delay the shutdown of the primary; undefined with --force.
 */
export function createSwitchoverCommand(
  to: string | undefined,
  until: Date,
  blockers?: readonly string[],
): RegionCommand {
  return {
    plan: (view) => {
      const plan = planSwitchover(view, to);
      return blockers === undefined
        ? plan
        : refuseIfShutdownBlocked(refuseIfSlotsStay(refuseIfTargetDamaged(plan, view, to), view, to), blockers);
    },
    movesPrimary: () => true,
    stopsPrimary: () => true,
    preparation: (view) => {
      const successor = findSwitchoverTarget(view, to);
      return blockers && successor && { successor, candidates: [successor], restarted: findPrimaryNode(view) };
    },
    next: (view, progress) =>
      nextSwitchoverStep(view, progress, { to, until: new Date(until.getTime() + (progress.preparedMs ?? 0)) }),
    isStopOver: (_view, { done }) => done.includes('end'),
  };
}

/** Refuses a plan if `cfha scan` has found damaged data on the node to promote. */
function refuseIfTargetDamaged(plan: CommandPlan, view: View, to: string | undefined): CommandPlan {
  const damage = findDamagedNodes(view).find(({ node }) => node === findSwitchoverTarget(view, to)?.name);
  return 'plan' in plan && damage !== undefined
    ? buildRefusal(damage.says, `${formatRemedy(damage.todo)}; or switch over anyway: cfha switchover --force`)
    : plan;
}

function refuseIfShutdownBlocked(plan: CommandPlan, blockers: readonly string[]): CommandPlan {
  return ('plan' in plan ? refuseBlockedShutdown(blockers) : undefined) ?? plan;
}

function refuseIfSlotsStay(plan: CommandPlan, view: View, to: string | undefined): CommandPlan {
  const target = findSwitchoverTarget(view, to);
  return ('plan' in plan && target !== undefined ? refuseSlotLoss(view, [target]) : undefined) ?? plan;
}

/**
 * Returns the node to promote: the node `to`, or without `to` the only standby. Returns undefined if there is no such
 * node.
 */
export function findSwitchoverTarget(view: View, to: string | undefined): NodeView | undefined {
  const others = listPromotableNodes(view).filter((node) => node !== findPrimaryNode(view));
  return to === undefined ? (others.length === 1 ? others[0] : undefined) : findNode(view, to);
}

function planSwitchover(view: View, to: string | undefined): CommandPlan {
  const primary = findPrimaryNode(view);
  const target = findSwitchoverTarget(view, to);
  if (primary !== undefined && primary === target) return { nothing: `${primary.name} is the primary already` };
  return (
    firstDefined(...listSwitchoverRefusals(view, primary, target)) ??
    buildSwitchoverPlan(view, getNodeName(primary), target)
  );
}

function buildSwitchoverPlan(view: View, old: string, successor: NodeView | undefined): CommandPlan {
  const target = getNodeName(successor);
  const stays = demotesToStandby(view);
  return {
    plan: [
      `${old} writes a checkpoint while clients continue`,
      `${old} stops: its clients are disconnected, and its last WAL goes to ${target}`,
      stays ? `${old} starts as a standby` : `${old} stays stopped, because demote_to is not standby`,
      `${target} is promoted when it has all WAL of ${old}; otherwise ${old} is the primary again`,
      ...describeSlotCarry(view, successor === undefined ? [] : [successor]),
      `${view.vip?.address ?? 'the virtual IP'} moves to ${target}`,
    ],
    wait: describeRoleChangeWait(view),
  };
}

function refuseRestartLoop(target: NodeView | undefined): CommandPlan | undefined {
  const name = getNodeName(target);
  return refuseIf(
    target?.leftFailure === 'restarts',
    `Pacemaker would restart ${name} after each promotion, because it keeps the record of a failed start`,
    `cfha cleanup ${name}`,
  );
}

function listSwitchoverRefusals(
  view: View,
  primary: NodeView | undefined,
  target: NodeView | undefined,
): (CommandPlan | undefined)[] {
  const maintenance = findMaintenanceObjection(view);
  const name = getNodeName(target);
  // The switchover is also refused for a constraint that only prefers a node. Such a constraint could make Pacemaker
  // promote the former primary again when the switchover's own constraints are removed.
  const others = view.bans.filter(({ id }) => id !== constraintId && id !== targetConstraintId);
  const obstacle = target && readPromotionObstacle(view, target);
  return [
    refuseIf(
      primary === undefined,
      'there is no primary',
      'see cfha status; to promote a node: cfha failover --to NODE',
    ),
    refuseIf(
      target === undefined,
      'the node to promote is missing or unknown',
      `name one with --to: ${listOtherNodeNames(view, getNodeName(primary)).join(', ')}`,
    ),
    refuseIf(
      isReader(target),
      `${name} is a reader, which is never promoted`,
      'choose another node, or change its role in the region file and run cfha apply',
    ),
    maintenance && buildRefusal(maintenance.says, maintenance.todo),
    refuseIf(!view.quorate, 'this partition of the cluster has no quorum', quorumRemedy),
    refuseIf(target?.online === false, `${name} is not online`, `pcs cluster start ${name}`),
    refuseIf(target?.standby === true, `${name} is in standby`, `cfha unstandby ${name}`),
    refuseIf(
      countFailures(target) > 0,
      `PostgreSQL has failed on ${name}`,
      `repair the cause that cfha status shows, then cfha cleanup ${name}`,
    ),
    refuseRestartLoop(target),
    obstacle && buildRefusal(obstacle.says, formatRemedy(obstacle.todo)),
    refuseIf(!isStreaming(view, target), `${name} does not stream from the primary`, 'see cfha status for the remedy'),
    // In synchronous mode, the agent promotes an asynchronous standby only after it has compared the WAL of all nodes.
    // That comparison needs PostgreSQL running on every node, but without demote_to=standby the old primary stays
    // stopped.
    refuseIf(
      view.parameters['rep_mode'] === 'sync' && !demotesToStandby(view) && !isRecordedEligible(view, target),
      `${name} is not a synchronous standby, so the agent would not promote it`,
      'name a synchronous standby with --to; cfha status lists them',
    ),
    refuseIf(
      others.some(({ id }) => parseNodeChangeId(id) !== undefined),
      'a change of the nodes is unfinished',
      nodeChangeAdvice,
    ),
    refuseIf(
      others.length > 0,
      `location constraints would interfere: ${others.map(({ id }) => id).join(', ')}`,
      `pcs resource clear ${view.clone}, or pcs constraint delete ID`,
    ),
  ];
}

function listOtherNodeNames(view: View, name: string): readonly string[] {
  return listPromotableNodes(view)
    .map((node) => node.name)
    .filter((other) => other !== name);
}

type SwitchoverRequest = { readonly to: string | undefined; readonly until: Date };

function nextSwitchoverStep(view: View, progress: CommandProgress, { to, until }: SwitchoverRequest): CommandStep {
  const { before, done, stopping } = progress;
  const pair = { old: getNodeName(findPrimaryNode(before)), target: getNodeName(findSwitchoverTarget(before, to)) };
  if (done.includes('end')) return waitForFormerPrimary(view, progress, pair);
  if (done.includes('begin'))
    return selectTargetOnlyStep(view, progress, pair) ?? waitForPromotion(view, progress, pair);
  if (stopping) return endCommand(1, 'interrupted; nothing was changed');
  const argv = createBanArgv(before, {
    id: constraintId,
    operation: 'eq',
    node: pair.old,
    role: 'Promoted',
    until,
  });
  return buildRunStep('begin', `forbid the promotion of ${pair.old} temporarily`, argv, { kind: constraintId });
}

type SwitchedNodes = { readonly old: string; readonly target: string };

/**
 * Returns the step that adds or removes the constraint that lets only the target be promoted; undefined if no step is
 * due. Without the constraint, the agents could elect another standby that has the same WAL. The constraint expires
 * after 30 s, so that another standby can be promoted if the target fails.
 */
function selectTargetOnlyStep(view: View, progress: CommandProgress, pair: SwitchedNodes): CommandStep | undefined {
  const { before, done, nowMs } = progress;
  if (listPromotableNodes(before).length <= 2 || done.includes('release')) return undefined;
  if (done.includes('reserve'))
    return isPromotionWaitOver(view, progress, pair)
      ? buildRunStep(
          'release',
          'permit the promotion of the other standbys again',
          deleteConstraintArgv(targetConstraintId),
        )
      : undefined;
  const until = new Date(nowMs + limitSeconds.target * 1000);
  const argv = createBanArgv(before, {
    id: targetConstraintId,
    operation: 'ne',
    node: pair.target,
    role: 'Promoted',
    until,
  });
  return buildRunStep('reserve', `permit only the promotion of ${pair.target} for ${limitSeconds.target} s`, argv, {
    kind: targetConstraintId,
  });
}

function waitForPromotion(view: View, progress: CommandProgress, pair: SwitchedNodes): CommandStep {
  return progress.done.includes('release') || isPromotionWaitOver(view, progress, pair)
    ? buildRunStep('end', 'remove the constraint', deleteConstraintArgv(constraintId))
    : { do: 'wait', for: `${pair.target} is promoted`, seconds: limitSeconds.promotion };
}

/** Returns true if another node than the old primary is promoted, or if the switchover must be cancelled. */
function isPromotionWaitOver(view: View, progress: CommandProgress, { old, target }: SwitchedNodes): boolean {
  return (findPrimaryNode(view)?.name ?? old) !== old || mustCancel(view, progress, target);
}

function waitForFormerPrimary(view: View, progress: CommandProgress, pair: SwitchedNodes): CommandStep {
  const { old, target } = pair;
  if (findPrimaryNode(view)?.name !== target) return waitForAnyPrimary(view, progress, pair);
  const isDone = isStreaming(view, findNode(view, old)) || !demotesToStandby(view);
  if (isDone && isPrimary(view, findNode(view, target))) return endWithLossReport(view, pair, progress);
  return progress.sinceMs < limitSeconds.standby * 1000
    ? { do: 'wait', for: `${old} streams as a standby`, seconds: limitSeconds.standby }
    : endCommand(1, `${target} is the primary, but ${old} does not stream`, 'see cfha status for the remedy');
}

/** True if the agent restarts a demoted primary as a standby. Otherwise the demoted server stays stopped. */
function demotesToStandby(view: View): boolean {
  return view.parameters['demote_to'] === 'standby';
}

function countFailures(node: NodeView | undefined): number {
  return node?.failures ?? 0;
}

/** True if the node to promote has failed or is offline, or if the switchover takes too long or was interrupted. */
function mustCancel(view: View, { before, stopping, sinceMs }: CommandProgress, target: string): boolean {
  const node = findNode(view, target);
  const failed = countFailures(node) > countFailures(findNode(before, target));
  return failed || node?.online !== true || stopping || sinceMs >= limitSeconds.promotion * 1000;
}

/**
 * Returns the next step after the target was not promoted: waits until any node is the primary, then fails the command.
 */
function waitForAnyPrimary(view: View, { sinceMs }: CommandProgress, { old, target }: SwitchedNodes): CommandStep {
  const primary = findPrimaryNode(view)?.name;
  if (primary === old)
    return endCommand(1, `cancelled: ${old} is the primary as before`, `for the cause, see pacemaker.log on ${target}`);
  if (primary !== undefined)
    return endCommand(
      1,
      `${primary} was promoted instead of ${target}`,
      `for the cause, see pacemaker.log on ${target}`,
    );
  if (sinceMs < limitSeconds.cancelled * 1000)
    return { do: 'wait', for: `${old} or ${target} is promoted`, seconds: limitSeconds.cancelled };
  return endCommand(1, 'there is no primary', 'see cfha status for the remedy');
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
