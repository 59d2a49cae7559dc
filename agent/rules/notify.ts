// Decides what this node does when Pacemaker reports a change of another node. Pacemaker ignores the exit code of notify.
import { isReplicated, type AgentCall, type Notification } from '../invocation.ts';
import { exit, exitAfter, type Decision, type Rule } from '../decision.ts';
import { getServerStatus, type Snapshot } from '../snapshot.ts';
import { setOwnAttribute, readAttribute } from './attributes.ts';
import { formatWalEnd, deletePublishedPosition } from './election/published-wal-end.ts';
import { recordStandbys, awaitStandbys } from './sync/standbys.ts';

type NotificationName = `${Notification['type']}-${Notification['operation']}`;

const doNothing: Rule = () => exit('success');

/** The rule for each notification of Pacemaker. docs/behaviour.md shows this table. */
export const notificationRules = {
  'pre-start': doNothing,
  'post-start': recordStandbysIfPrimary,
  'pre-stop': doNothing,
  'post-stop': recordStandbysIfPrimary,
  'pre-promote': banDuringOtherPromotion,
  'post-promote': deleteElectionAttributes,
  'pre-demote': doNothing,
  'post-demote': publishBaseline,
} as const satisfies Record<NotificationName, Rule>;

export function handleNotification(snapshot: Snapshot, call: AgentCall): Decision {
  if (call.notification === undefined || !isReplicated(call)) return exit('success');
  return notificationRules[`${call.notification.type}-${call.notification.operation}`](snapshot, call);
}

/** If this node is the primary, records each standby's data status and promotion score now, without waiting for the next monitor. */
function recordStandbysIfPrimary(snapshot: Snapshot, call: AgentCall): Decision {
  const answer = getServerStatus(snapshot);
  const mine = call.notification?.promoted[0] === call.node;
  if (!mine || answer?.inRecovery !== false) return exit('success');
  const { steps, again } = recordStandbys(answer, snapshot, call);
  return again === undefined
    ? exitAfter('success', steps)
    : awaitStandbys('success', { steps, again }, { snapshot, call });
}

/**
 * Bans this node from the resource if its data are newer than those of the node that is being promoted. The ban applies only in synchronous
 * mode with three or more nodes.
 */
function banDuringOtherPromotion(snapshot: Snapshot, call: AgentCall): Decision {
  const node = call.notification?.promoting[0];
  if (!needsBaselineComparison(call) || node === undefined || node === call.node) return exit('success');
  const mine = readAttribute(snapshot, call, { node: call.node, key: 'baseline' });
  const other = readAttribute(snapshot, call, { node, key: 'baseline' });
  if (mine === undefined || other === undefined || mine <= other) return exit('success');
  return exitAfter('generic', [{ do: 'ban this node' }], { code: 'NEWER_THAN_PROMOTED', mine, other, node });
}

/** Returns true if the nodes compare their attribute `baseline`, the end of WAL after a demotion, before another node is promoted. */
function needsBaselineComparison(call: AgentCall): boolean {
  return call.members.length > 2 && call.parameters.rep_mode === 'sync';
}

function deleteElectionAttributes(snapshot: Snapshot, call: AgentCall): Decision {
  const promoting = call.notification?.promoting.includes(call.node) === true;
  return exitAfter('success', [
    ...deletePublishedPosition(snapshot, call),
    ...(promoting ? [] : setOwnAttribute(snapshot, call, { key: 'baseline', value: undefined })),
  ]);
}

/**
 * Publishes the end of WAL of this standby after the demotion of another node. Before the next promotion, all nodes compare these values.
 */
function publishBaseline(snapshot: Snapshot, call: AgentCall): Decision {
  const involved = [...(call.notification?.demoting ?? []), ...(call.notification?.promoted ?? [])];
  const answer = getServerStatus(snapshot);
  const position = answer === undefined ? undefined : formatWalEnd(answer);
  if (involved.includes(call.node) || position === undefined) return exit('success');
  return exitAfter('success', [
    ...setOwnAttribute(snapshot, call, { key: 'baseline', value: position }),
    ...setOwnAttribute(snapshot, call, { key: 'status', value: 'HS:alone' }),
  ]);
}
