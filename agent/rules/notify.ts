// Decides what this node does when Pacemaker reports a change of another node. Pacemaker ignores the exit code of
// notify.
import { isReplicated, needsRoleNotifications, type AgentCall, type Notification } from '../invocation.ts';
import { exit, exitAfter, type Decision, type Rule, type RuleArguments } from '../decision.ts';
import { getServerStatus, hasPromotedNode, type Snapshot } from '../snapshot.ts';
import type { Step } from '../steps.ts';
import { setOwnAttribute, readAttribute } from './attributes.ts';
import { holdElection } from './election/election.ts';
import { awaitPositions, isInstanceStopping } from './election/election-wait.ts';
import { freeConnectionsForElection } from './election/full-standby.ts';
import { formatWalEnd, deletePublishedPosition } from './election/published-wal-end.ts';
import { hasCandidateNode } from './promotion-score.ts';
import { isNodeRecovering } from './recovery/progress.ts';
import { recordStandbys, awaitStandbys } from './sync/standbys.ts';
import { countsInElection } from './readers.ts';

type NotificationName = `${Notification['type']}-${Notification['operation']}`;

const doNothing: Rule = () => exit('success');

/** The rule for each notification of Pacemaker. docs/reference/behaviour.md shows this table. */
export const notificationRules = {
  'pre-start': doNothing,
  'post-start': recordStandbysIfPrimary,
  'pre-stop': doNothing,
  'post-stop': recordStandbysIfPrimary,
  'pre-promote': banIfAheadOfPromotedNode,
  'post-promote': deleteElectionAttributes,
  'pre-demote': doNothing,
  'post-demote': publishBaselineAndElect,
} as const satisfies Record<NotificationName, Rule>;

export function handleNotification(snapshot: Snapshot, call: AgentCall): Decision {
  if (call.notification === undefined || !isReplicated(call)) return exit('success');
  return notificationRules[`${call.notification.type}-${call.notification.operation}`](snapshot, call);
}

/**
 * If this node is the primary, records each standby's data status and promotion score now, without waiting for the next
 * monitor.
 */
function recordStandbysIfPrimary(snapshot: Snapshot, call: AgentCall): Decision {
  const answer = getServerStatus(snapshot);
  const mine = call.notification?.promoted[0] === call.node;
  if (!mine || answer?.inRecovery !== false) return exit('success');
  // A monitor must first complete a long promotion.
  if (isNodeRecovering(call.node, { snapshot, call })) return exit('success');
  const { steps, again } = recordStandbys(answer, snapshot, call);
  return again === undefined
    ? exitAfter('success', steps)
    : awaitStandbys('success', { steps, again }, { snapshot, call });
}

/**
 * Bans this node from the resource if its data are newer than those of the node that is being promoted. The ban is a
 * location constraint, and applies only in synchronous mode with three or more nodes. A reader that is ahead has no
 * acknowledged commit of its own, and rejoins.
 */
function banIfAheadOfPromotedNode(snapshot: Snapshot, call: AgentCall): Decision {
  const node = call.notification?.promoting[0];
  if (!needsBaselineComparison({ snapshot, call }) || node === undefined || node === call.node) return exit('success');
  const mine = readAttribute(snapshot, call, { node: call.node, key: 'baseline' });
  const other = readAttribute(snapshot, call, { node, key: 'baseline' });
  if (mine === undefined || other === undefined || mine <= other) return exit('success');
  return exitAfter('generic', [{ do: 'ban this node' }], { code: 'NEWER_THAN_PROMOTED', mine, other, node });
}

/**
 * Returns true if the nodes compare their attribute `baseline`, the end of WAL after a demotion, before another node is
 * promoted.
 */
function needsBaselineComparison({ snapshot, call }: RuleArguments): boolean {
  return (
    call.members.length > 2 && call.parameters.rep_mode === 'sync' && countsInElection(call.node, { snapshot, call })
  );
}

function deleteElectionAttributes(snapshot: Snapshot, call: AgentCall): Decision {
  if (!needsRoleNotifications(call)) return exit('success');
  const promoting = call.notification?.promoting.includes(call.node) === true;
  return exitAfter('success', [
    ...deletePublishedPosition(snapshot, call),
    ...(promoting ? [] : setOwnAttribute(snapshot, call, { key: 'baseline', value: undefined })),
  ]);
}

/**
 * The rule after a demotion: publishes this standby's end of WAL in the attribute `baseline`, and joins the election if
 * one is needed. With election=published, the nodes hold their election as soon as the primary is demoted or fenced,
 * and not in their next monitors.
 */
function publishBaselineAndElect(snapshot: Snapshot, call: AgentCall): Decision {
  const context = { snapshot, call };
  const election = needsElection(context)
    ? (freeConnectionsForElection(context) ?? joinElection(context))
    : exit('success');
  return { ...election, steps: [...publishBaseline(snapshot, call), ...election.steps] };
}

/**
 * Returns true if this notification should hold an election: no node is promoted, and none may be promoted without an
 * election.
 */
function needsElection({ snapshot, call }: RuleArguments): boolean {
  const lacksPrimary = snapshot.cluster !== undefined && !hasPromotedNode(snapshot);
  const takesPart = call.parameters.election === 'published' && !isInstanceStopping(call.node, call);
  return takesPart && lacksPrimary && !hasCandidateNode({ snapshot, call });
}

/**
 * Runs this node's part of the election. A demoted primary takes part too, once its server has started as a standby.
 */
function joinElection({ snapshot, call }: RuleArguments): Decision {
  const answer = getServerStatus(snapshot);
  if (answer?.inRecovery === true) return holdElection(answer, snapshot, call);
  const isRestarting = call.notification?.demoting.includes(call.node) === true && snapshot.postmaster !== undefined;
  return (isRestarting ? awaitPositions({ snapshot, call }) : undefined) ?? exit('success');
}

/**
 * Returns the steps that publish the end of WAL of this standby after the demotion of another node. Before the next
 * promotion, all nodes compare these values.
 */
function publishBaseline(snapshot: Snapshot, call: AgentCall): readonly Step[] {
  const involved = [...(call.notification?.demoting ?? []), ...(call.notification?.promoted ?? [])];
  const answer = getServerStatus(snapshot);
  const position = answer === undefined ? undefined : formatWalEnd(answer);
  if (involved.includes(call.node) || position === undefined) return [];
  return [
    ...setOwnAttribute(snapshot, call, { key: 'baseline', value: position }),
    ...setOwnAttribute(snapshot, call, { key: 'status', value: 'HS:alone' }),
  ];
}
