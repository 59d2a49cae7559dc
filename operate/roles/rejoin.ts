// cfha rejoin: make a node a standby again. The command writes the administrator's permission (consent) for a rewind or
// a clone (a new base backup) into a node attribute. The agent reads that attribute in its `start` action. The agent
// rewinds or clones the data, and publishes its progress in another attribute.
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import type { Argv } from '../../lib/host/processes/exec.ts';
import { createBanArgv, deleteConstraintArgv } from '../../lib/pacemaker/cib/temporary-ban.ts';
import { writeAttributeArgv } from '../../lib/pacemaker/attributes.ts';
import { attributes } from '../../meta/attributes.ts';
import type { RejoinMethod } from '../../meta/parameter-types.ts';
import { cleanupArgv } from '../../lib/pacemaker/clone-resource.ts';
import { hasFailedAgain } from './cleanup.ts';
import { parseExitReason, type ExitReason } from '../../status/facts/exit-reason.ts';
import { describeDivergedWal } from '../../status/judge/nodes/refused-start.ts';
import { listRejoins, formatRejoinProgress } from '../../status/facts/rejoin-progress.ts';
import { findDeparture } from './failed-step.ts';
import {
  statusAdvice,
  calculateConstraintExpiry,
  isPostgresRunning,
  noPrimaryRefusal,
  refuseUnavailableNode,
  refuseUnknownNode,
  type Refusal,
  buildRefusal,
  buildRunStep,
  describeStandbyStopWait,
  endCommand,
  endIfFailed,
  firstDefined,
  refuseIf,
  type CommandPlan,
  type CommandProgress,
  type CommandStep,
  type RegionCommand,
} from './region-command.ts';
import {
  getNodeName,
  findNode,
  findPrimaryNode,
  getAttribute,
  type NodeView,
  type View,
} from '../../lib/pacemaker/cib/region-view.ts';
import {
  describeExpectedFollowing,
  describeFollowing,
  describeRejoinEnd,
  isFollowing,
} from '../../lib/pacemaker/standbys.ts';

/** The ID of the temporary location constraint that stops PostgreSQL on the node. */
const constraintId = 'cfha-rejoin';
/**
 * A rejoin fails after this many seconds without progress. A node that is being cloned reports progress every few
 * seconds, and a replay advances.
 */
const stallSeconds = 180;

export type RejoinRequest = {
  readonly name: string;
  /** `rewind` or `clone`; undefined: rewind if possible, otherwise clone. */
  readonly way: RejoinMethod | undefined;
};

export function rejoinNode(request: RejoinRequest): RegionCommand {
  const consent = request.way ?? 'rewind,clone';
  return {
    plan: (view) => planRejoin(view, request),
    next: (view, progress) => nextRejoinStep(view, progress, { name: request.name, consent }),
  };
}

function planRejoin(view: View, { name, way }: RejoinRequest): CommandPlan {
  const node = findNode(view, name);
  if (node === undefined) return refuseUnknownNode(view, name);
  if (way === undefined && isFollowing(view, node) && !isRejoining(view, node))
    return { nothing: `${name} ${describeFollowing(view, node)}` };
  return refuseRejoin(view, node) ?? buildRejoinPlan(view, node, way);
}

/** Returns the first reason to refuse `cfha rejoin` or `cfha unlock` for a node. */
export function refuseRejoin(view: View, node: NodeView): Refusal | undefined {
  const { name } = node;
  const primary = findPrimaryNode(view);
  if (primary === undefined) return noPrimaryRefusal;
  if (node === primary) return buildRefusal(`${name} is the primary`, 'to make it a standby: cfha switchover');
  const [what, ours = '?', theirs = '?'] = getAttribute(view, node, 'evidence')?.split(' ') ?? [];
  return firstDefined(
    refuseUnavailableNode(view, node),
    refuseIf(
      what === 'foreign',
      `the data on ${name} belong to another database cluster (system identifier ${ours}, the primary has ${theirs}) and are never replaced`,
      `find out whose data these are, move the content of the data directory away, then cfha rejoin ${name}`,
    ),
  );
}

function buildRejoinPlan(view: View, node: NodeView, way: RejoinMethod | undefined): CommandPlan {
  const { name } = node;
  const primary = getNodeName(findPrimaryNode(view));
  const ways: Record<RejoinMethod | 'either', string> = {
    rewind: `${name} is rewound to ${primary}: the blocks that changed since their divergence are copied`,
    clone: `a base backup of ${primary} is taken into a new directory on ${name}, and replaces the old data when it is complete`,
    either: `${name} is rewound to ${primary} if possible, otherwise cloned from it`,
  };
  const isUnderWay = isRejoining(view, node);
  const lost = describeDivergedWal(view, node);
  const plan: string[] = [];
  if (node.role !== undefined && !isUnderWay) plan.push(`PostgreSQL stops on ${name}`);
  if (lost !== undefined) plan.push(`lost: ${lost}`);
  plan.push(ways[way ?? 'either'], describeRejoinEnd(view, name));
  const loses = lost !== undefined && !isUnderWay;
  return { plan, wait: describeStandbyStopWait(view, name), loses, awaitsStandby: name };
}

function isRejoining(view: View, node: NodeView | undefined): boolean {
  return getAttribute(view, node, 'rejoin') !== undefined;
}

/** A rejoin that the administrator has confirmed. `consent`: the permitted methods, such as `rewind,clone`. */
type ConsentedRejoin = { readonly name: string; readonly consent: string };

function nextRejoinStep(view: View, progress: CommandProgress, work: ConsentedRejoin): CommandStep {
  const { name } = work;
  const before = findNode(progress.before, name);
  // If a rejoin is under way already, the command only waits for its end.
  if (isRejoining(progress.before, before)) return waitForStreaming(view, progress, name);
  if (!progress.done.includes('word')) return buildConsentStep(view, work);
  const step = isPostgresRunning(before)
    ? nextServerRestartStep(view, progress, name)
    : nextClearFailuresStep(view, progress, name);
  return step ?? waitForStreaming(view, progress, name);
}

/**
 * Returns the step that writes a node attribute with which the administrator permits the agent to rewind or clone the
 * node. `consent` lists the permitted methods, such as `rewind,clone`. The step's `mark` is the text "word", as in "the
 * administrator's word". `--json` prints the mark, so it must not change.
 */
export function buildConsentStep(view: View, { name, consent }: ConsentedRejoin): CommandStep {
  const says = `record the permission to rejoin ${getNodeName(findNode(view, name))}: ${consent}`;
  return { do: 'run', mark: 'word', says, argv: consentArgv(view, name, consent) };
}

/**
 * Returns the command that writes the permitted rejoin methods into the node's attribute; without `value`, it deletes
 * the attribute.
 */
function consentArgv(view: View, name: string, value: string | undefined): Argv {
  const { name: attribute, lifetime } = attributes.rejoinConsent;
  const node = getNodeName(findNode(view, name));
  return writeAttributeArgv({ node, name: attribute(view.resource), lifetime, value });
}

/**
 * Returns the next step of a restart of PostgreSQL. A running server needs that restart, because the agent rewinds or
 * clones only in its `start` action. A temporary constraint stops PostgreSQL, and is then removed. Returns undefined
 * after the removal.
 */
function nextServerRestartStep(view: View, progress: CommandProgress, name: string): CommandStep | undefined {
  const { done } = progress;
  const node = findNode(view, name);
  if (done.includes('return')) return undefined;
  if (done.includes('cancel'))
    return endRejoin(progress, name, endCommand(1, `cancelled: PostgreSQL did not stop on ${name}`));
  if (!done.includes('leave')) {
    const ban = {
      id: constraintId,
      operation: 'eq',
      node: getNodeName(node),
      until: calculateConstraintExpiry(progress),
    } as const;
    return buildRunStep('leave', `stop PostgreSQL on ${ban.node} temporarily`, createBanArgv(view, ban), {
      kind: constraintId,
    });
  }
  if (node?.role === undefined) return nextStepToAllowStart(view, progress, name);
  return progress.stopping || isStalled(progress)
    ? { do: 'run', mark: 'cancel', says: 'remove the constraint', argv: deleteConstraintArgv(constraintId) }
    : { do: 'wait', for: `PostgreSQL has stopped on ${name}`, seconds: stallSeconds };
}

/**
 * Returns the step that removes the constraint that keeps PostgreSQL stopped. Any failure on the node is cleared first.
 * Otherwise Pacemaker would wait for failure-timeout before it starts PostgreSQL.
 */
function nextStepToAllowStart(view: View, progress: CommandProgress, name: string): CommandStep {
  const hasFailed = (findNode(view, name)?.failures ?? 0) > 0;
  const clearing = hasFailed ? nextClearFailuresStep(view, progress, name) : undefined;
  return clearing ?? buildRunStep('return', `allow PostgreSQL to start on ${name}`, deleteConstraintArgv(constraintId));
}

/**
 * Returns the step that clears the node's failures, so that Pacemaker starts PostgreSQL again; undefined once that step
 * has run.
 */
export function nextClearFailuresStep(view: View, { done }: CommandProgress, name: string): CommandStep | undefined {
  if (done.includes('cleanup')) return undefined;
  return buildRunStep('cleanup', `clear the failures on ${name}`, cleanupArgv(view, name));
}

/**
 * Returns the next of the final steps. These steps wait until the node streams from the primary, and then delete the
 * node attribute that permits the rewind or clone.
 */
export function waitForStreaming(view: View, progress: CommandProgress, name: string): CommandStep {
  const node = findNode(view, name);
  if (isFollowing(view, node) && !isRejoining(view, node))
    return endRejoin(progress, name, endCommand(0, `${name} ${describeFollowing(view, node)}`));
  if (progress.done.length > 0 && hasFailedAgain(view, progress, name)) return retryOrFail(view, progress, name);
  const departure = endIfFailed(findDeparture(view, progress.before, name));
  if (departure !== undefined) return endRejoin(progress, name, departure);
  if (progress.stopping)
    return endCommand(1, `interrupted: the rejoin of ${name} continues; to see its progress: cfha status`);
  if (isStalled(progress) && !isJobSilentlyAtWork(view, node, progress))
    return endRejoin(progress, name, endCommand(1, `${name} does not stream`, statusAdvice));
  return { do: 'wait', ...describeWaitForStreaming(view, name, progress), seconds: stallSeconds };
}

/** The agent refuses a start with these codes if it has no consent. */
const codesWithoutConsent: readonly ExitReason['code'][] = ['DIVERGED', 'DATA_MISSING', 'REWIND_UNFINISHED'];

/**
 * Pacemaker repeats a refused start by itself. Such a start may have read the attributes before the consent, so one
 * more is tried.
 */
function retryOrFail(view: View, progress: CommandProgress, name: string): CommandStep {
  const { done, stopping } = progress;
  const reason = findNode(view, name)?.reason ?? 'for the cause, see crm_mon -1f';
  const hasRetryLeft = done.includes('word') && !done.includes('retry') && !stopping;
  if (hasRetryLeft && codesWithoutConsent.includes(parseExitReason(reason).code))
    return buildRunStep('retry', `start ${name} again, with the permission`, cleanupArgv(view, name));
  const advice = 'for the remedy, run cfha explain with the code of the message';
  return endRejoin(progress, name, endCommand(1, `PostgreSQL failed on ${name}: ${reason}`, advice));
}

function isStalled({ quietMs }: CommandProgress): boolean {
  return quietMs >= stallSeconds * 1000;
}

/**
 * Returns true while the agent's background job does work that has no figures, such as a crash recovery or the
 * verification of a copy. The instance is then active without a server. The next monitor fails if the job has failed.
 */
function isJobSilentlyAtWork(view: View, node: NodeView | undefined, { nowMs }: CommandProgress): boolean {
  const isCopying = listRejoins(view, new Date(nowMs)).some(
    (one) => one.node === node?.name && one.doneBytes < one.totalBytes,
  );
  return node?.role === 'Unpromoted' && node.monitored && getAttribute(view, node, 'status') === 'STOP' && !isCopying;
}

function describeWaitForStreaming(view: View, name: string, { nowMs, replayed }: CommandProgress) {
  // Each change of the text is printed. The transfer rate in the text depends on the current time. That time is rounded
  // down to 5 s, so that the text does not change at every poll.
  const now = new Date(nowMs - (nowMs % 5000));
  const found = listRejoins(view, now).find(({ node }) => isSameNode(node, name));
  const goal = `${name} ${describeExpectedFollowing(view, name)}`;
  if (replayed !== undefined) return { for: `${goal}: it has replayed the WAL up to ${replayed}`, reached: replayed };
  if (found === undefined) return { for: goal };
  return { for: `${goal}: ${formatRejoinProgress(found)}`, reached: `${found.way} ${found.doneBytes}` };
}

/**
 * Returns the step that deletes the node attribute that permits the rewind or clone, or `last` if there is none to
 * delete. The administrator has permitted only this one rejoin.
 */
function endRejoin({ before, done }: CommandProgress, name: string, last: CommandStep): CommandStep {
  if (!done.includes('word') || done.includes('forget')) return last;
  return buildRunStep('forget', 'delete the permission to rejoin', consentArgv(before, name, undefined));
}
