// cfha cleanup: clear recorded failures, so that Pacemaker starts PostgreSQL again.
import { cleanupArgv, hasFailureRecord } from '../../lib/pacemaker/clone-resource.ts';
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import { findNode, getNodeName, type NodeView, type View } from '../../lib/pacemaker/cib/region-view.ts';
import { findStalePromotions } from '../../status/judge/cluster/timeline-records.ts';
import { findDeparture, formatFailureCause } from './failed-step.ts';
import {
  buildRefusal,
  buildRunStep,
  endCommand,
  endIfFailed,
  firstDefined,
  isPostgresRunning,
  refuseUnknownNode,
  waitUntilLimit,
  type CommandPlan,
  type CommandProgress,
  type CommandStep,
  type RegionCommand,
} from './region-command.ts';

/**
 * Returns the online nodes that have a failure of PostgreSQL. If `only` is set, only the node with that name is
 * considered.
 */
function listFailedNodes(view: View, only: string | undefined): readonly NodeView[] {
  const chosen = view.nodes.filter(({ name, online }) => (only === undefined ? online : isSameNode(name, only)));
  return chosen.filter(hasFailureRecord);
}

const formatNames = (nodes: readonly NodeView[]): string => nodes.map(getNodeName).join(', ');

/** Returns the command that clears PostgreSQL's failures on the node `name`, or on all nodes. */
export function clearRecordedFailures(name?: string): RegionCommand {
  return {
    plan: (view) => planCleanup(view, name),
    next: (view, progress) => nextCleanupStep(view, progress, name),
  };
}

function planCleanup(view: View, name: string | undefined): CommandPlan {
  if (name !== undefined && findNode(view, name) === undefined) return refuseUnknownNode(view, name);
  const failed = listFailedNodes(view, name);
  const [stale] = failed.some(({ role }) => role === 'Promoted') ? findStalePromotions(view, undefined) : [];
  if (stale !== undefined)
    return buildRefusal(
      `the probe after a cleanup would stop the primary: ${stale.says}`,
      `if the data of that timeline are not needed: ${stale.todo}`,
    );
  const plan = failed.map((node) =>
    node.failures > 0
      ? `the failures on ${node.name} are cleared, and Pacemaker starts PostgreSQL there again`
      : `the record of a failed start on ${node.name} is removed, and Pacemaker probes PostgreSQL there again`,
  );
  return plan.length === 0 ? { nothing: 'no failure of PostgreSQL is recorded' } : { plan, wait: 'not at all' };
}

/** A cleanup deletes the count and the time of a failure separately, and after `crm_resource` has ended. */
const cleanupSettlingMs = 5000;

/**
 * Returns true if the node has another failure than before the command. A busy cluster still shows the former one for a
 * while.
 */
export function hasFailedAgain(view: View, { before, sinceMs }: CommandProgress, name: string): boolean {
  const node = findNode(view, name);
  if (node === undefined || node.failures === 0 || sinceMs < cleanupSettlingMs) return false;
  return node.failedAt === undefined || node.failedAt !== findNode(before, name)?.failedAt;
}

function nextCleanupStep(view: View, progress: CommandProgress, name: string | undefined): CommandStep {
  const planned = listFailedNodes(progress.before, name);
  const next = planned[progress.done.length];
  if (next === undefined) return awaitCleanup(view, progress, planned);
  const mark = progress.done.length === 0 ? 'cleanup' : `cleanup ${next.name}`;
  return buildRunStep(mark, `clear the failures on ${next.name}`, cleanupArgv(progress.before, next.name));
}

function awaitCleanup(view: View, progress: CommandProgress, planned: readonly NodeView[]): CommandStep {
  const repeated = planned.filter(({ name }) => hasFailedAgain(view, progress, name));
  if (repeated.length > 0) return endCommand(1, ...repeated.map(({ name }) => describeRepeatedFailure(view, name)));
  // A record without a count has not kept the server from running.
  const wanted = planned.filter((node) => node.failures > 0 || isPostgresRunning(node));
  const isCleared = planned.every(({ name }) => listFailedNodes(view, name).length === 0);
  const goal = wanted.length > 0 ? `PostgreSQL runs on ${formatNames(wanted)}` : 'the history is clean';
  if (isCleared && wanted.every(({ name }) => isPostgresRunning(findNode(view, name))))
    return endCommand(0, `${goal} again`);
  const departure = firstDefined(...planned.map(({ name }) => findDeparture(view, progress.before, name)));
  return endIfFailed(departure) ?? waitUntilLimit(progress, goal);
}

function describeRepeatedFailure(view: View, name: string): string {
  return `PostgreSQL failed again on ${name}${formatFailureCause({ name, reason: findNode(view, name)?.reason })}`;
}
