// cfha standby and unstandby: stop and start PostgreSQL on a node for maintenance.
import { isReader } from '../lib/pacemaker/node-roles.ts';
import { describeSlotCarry, describeSlotResult, refuseSlotLoss } from './change/consumer-slots.ts';
import { findFailedStart, findNewFailure, joinIfAllFailed } from './failed-step.ts';
import {
  buildRefusal,
  buildRunStep,
  describeRoleChangeWait,
  describeStandbyStopWait,
  endCommand,
  endIfFailed,
  isPostgresRunning,
  refuseUnknownNode,
  waitUntilLimit,
  type CommandPlan,
  type CommandProgress,
  type CommandStep,
  type RegionCommand,
} from './region-command.ts';
import {
  isPrimary,
  getNodeName,
  findNode,
  findPrimaryNode,
  getAttribute,
  type NodeView,
  type View,
} from '../lib/pacemaker/cib/region-view.ts';
import { findMaintenanceObjection } from '../status/judge/cluster/pause-text.ts';
import {
  describeExpectedFollowing,
  describeFollowing,
  isFollowing,
  listPromotableNodes,
  listStreamingSuccessors,
  readNodeRole,
} from '../lib/pacemaker/standbys.ts';
import { writeAttributeArgv } from '../lib/pacemaker/attributes.ts';
import type { Mark } from '../lib/pacemaker/marks.ts';

/**
 * Returns a refusal in maintenance mode. Pacemaker would stop or start PostgreSQL only when that mode ends, perhaps
 * while no administrator is present.
 */
function refuseInMaintenance(view: View): CommandPlan | undefined {
  const objection = findMaintenanceObjection(view);
  return objection && buildRefusal(objection.says, objection.todo);
}

/** Returns a streaming standby that could replace the primary, whose name is `without`; undefined if there is none. */
function findSuccessor(view: View, without: string): NodeView | undefined {
  return listStreamingSuccessors(view).find((node) => node.name !== without);
}

/**
 * Returns the command that puts a node into Pacemaker's standby mode, which stops PostgreSQL on the node. If the node
 * is the primary, a standby is promoted.
 */
export function putIntoStandby(name: string): RegionCommand {
  const hasPrimary = (view: View): boolean => findNode(view, name) === findPrimaryNode(view);
  return {
    plan: (view) => planStandby(view, findNode(view, name), name),
    next: (view, progress) => nextStandbyStep(view, progress, name),
    preparation: (view) => (hasPrimary(view) ? { candidates: listStreamingSuccessors(view) } : undefined),
    movesPrimary: hasPrimary,
    stopsPrimary: hasPrimary,
  };
}

function planStandby(view: View, node: NodeView | undefined, name: string): CommandPlan {
  if (node === undefined) return refuseUnknownNode(view, name);
  if (node.standby && !isPostgresRunning(node)) return { nothing: `${node.name} is in standby already` };
  const refusal = refuseInMaintenance(view);
  if (refusal !== undefined) return refusal;
  const stops = `PostgreSQL stops on ${node.name} until cfha unstandby ${node.name}`;
  if (findPrimaryNode(view) !== node) return { plan: [stops], wait: describeStandbyStopWait(view, node.name) };
  return planPrimaryStandby(view, node, stops);
}

function planPrimaryStandby(view: View, node: NodeView, stops: string): CommandPlan {
  const next = findSuccessor(view, node.name);
  if (next === undefined)
    return buildRefusal(
      `${node.name} is the primary, and no standby streams from it`,
      'see cfha status for the remedy',
    );
  const candidates = listStreamingSuccessors(view);
  return (
    refuseSlotLoss(view, candidates) ?? {
      plan: [
        `${listPromotableNodes(view).length > 2 ? 'a standby' : next.name} becomes the primary with all WAL of ${node.name}`,
        ...describeSlotCarry(view, candidates),
        stops,
      ],
      wait: describeRoleChangeWait(view),
    }
  );
}

/** A node stays in standby only if the command succeeds, because the region may have no other node left. */
function nextStandbyStep(view: View, progress: CommandProgress, name: string): CommandStep {
  const { done, before } = progress;
  const node = getNodeName(findNode(view, name));
  const isOwnMark = findNode(before, name)?.standby !== true;
  if (!done.includes('standby'))
    return buildStandbyModeStep('standby', node, isOwnMark ? { kind: 'cfha-standby', nodes: [node] } : undefined);
  const step = waitForStandby(view, progress, name);
  const [failure] = readFailure(step);
  if (done.includes('unstandby'))
    return endCommand(1, failure ?? 'cancelled', `${name} is not in standby`, 'see cfha status for the remedy');
  return failure !== undefined && isOwnMark ? buildStandbyModeStep('unstandby', node) : step;
}

const readFailure = (step: CommandStep): readonly string[] => (step.do === 'end' && step.code === 1 ? step.says : []);

function endInStandby(view: View, before: View, name: string): CommandStep {
  const slots = findPrimaryNode(before) === findNode(before, name) ? describeSlotResult(view, before) : [];
  return endCommand(0, `${name} is in standby; the primary is ${getNodeName(findPrimaryNode(view))}`, ...slots);
}

function waitForStandby(view: View, progress: CommandProgress, name: string): CommandStep {
  const primary = findPrimaryNode(view);
  const node = findNode(view, name);
  if (node?.standby === true && !isPostgresRunning(node) && isPrimary(view, primary))
    return endInStandby(view, progress.before, name);
  const others = listPromotableNodes(progress.before).filter(
    (one) => one.online && !one.standby && one.name !== getNodeName(node),
  );
  const failure = joinIfAllFailed(others.map((one) => findNewFailure(view, progress.before, one.name)));
  return (
    endIfFailed(failure) ??
    waitUntilLimit(
      progress,
      `PostgreSQL has stopped on ${name} and the region has its primary`,
      `see cfha status for the remedy`,
    )
  );
}

/**
 * Returns the command that takes a node out of Pacemaker's standby mode, so that PostgreSQL starts on the node again.
 */
export function endStandby(name: string): RegionCommand {
  return {
    plan: (view) => planStandbyEnd(view, findNode(view, name), name),
    next: (view, progress) => nextStandbyEndStep(view, progress, name),
  };
}

function planStandbyEnd(view: View, node: NodeView | undefined, name: string): CommandPlan {
  if (node === undefined) return refuseUnknownNode(view, name);
  if (!node.standby && isPostgresRunning(node)) return { nothing: `${node.name} is not in standby` };
  const refusal = refuseInMaintenance(view);
  if (refusal !== undefined) return refusal;
  const role = isReader(node) ? readNodeRole(view, node) : 'standby if there is a primary';
  return { plan: [`PostgreSQL starts on ${node.name}, as a ${role}`], wait: 'not at all' };
}

function nextStandbyEndStep(view: View, progress: CommandProgress, name: string): CommandStep {
  const node = findNode(view, name);
  if (!progress.done.includes('unstandby')) return buildStandbyModeStep('unstandby', getNodeName(node));
  if (isFollowing(view, node)) return endCommand(0, `${name} ${describeFollowing(view, node)}`);
  if (isPrimary(view, node)) return endCommand(0, `${name} is the primary`);
  const now = getAttribute(view, node, 'status') === 'STOP' ? 'PostgreSQL is stopped' : 'it does not stream';
  return (
    endIfFailed(findFailedStart(view, progress.before, name)) ??
    waitUntilLimit(
      progress,
      `${name} ${describeExpectedFollowing(view, name)}`,
      `${now}; see cfha status for the remedy`,
    )
  );
}

function buildStandbyModeStep(mark: 'standby' | 'unstandby', node: string, sets?: Mark): CommandStep {
  const value = mark === 'standby' ? 'on' : undefined;
  return buildRunStep(
    mark,
    `${mark} ${node}`,
    writeAttributeArgv({ node, name: 'standby', lifetime: 'forever', value }),
    sets,
  );
}
