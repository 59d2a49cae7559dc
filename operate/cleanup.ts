// cfha cleanup: clear recorded failures, so that Pacemaker starts PostgreSQL again.
import type { Argv } from '../lib/host/processes/exec.ts';
import { isSameNode } from '../lib/pacemaker/node-name.ts';
import { findNode, getNodeName, type View } from '../lib/pacemaker/cib/region-view.ts';
import { findDeparture, formatFailureCause } from './failed-step.ts';
import {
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

/** Returns the nodes on which PostgreSQL has a fail count. If `only` is set, only the node with that name is considered. */
function listFailedNodes(view: View, only: string | undefined): readonly string[] {
  const chosen = view.nodes.filter(({ name }) => only === undefined || isSameNode(name, only));
  return chosen.filter((node) => node.failures > 0).map(({ name }) => name);
}

/** Returns the command that clears PostgreSQL's fail count on the node `name`, or on all nodes. */
export function clearRecordedFailures(name?: string): RegionCommand {
  return {
    plan: (view) => planCleanup(view, name),
    next: (view, progress) => nextCleanupStep(view, progress, name),
  };
}

function planCleanup(view: View, name: string | undefined): CommandPlan {
  if (name !== undefined && findNode(view, name) === undefined) return refuseUnknownNode(view, name);
  const failed = listFailedNodes(view, name).join(', ');
  return failed === ''
    ? { nothing: 'no failure of PostgreSQL is recorded' }
    : {
        plan: [`the failures on ${failed} are cleared, and Pacemaker starts PostgreSQL there again`],
        wait: 'not at all',
      };
}

/** A cleanup deletes the count and the time of a failure separately, and after `crm_resource` has ended. */
const cleanupSettlingMs = 5000;

/** Returns true if the node has another failure than before the command. A busy cluster still shows the former one for a while. */
export function hasFailedAgain(view: View, { before, sinceMs }: CommandProgress, name: string): boolean {
  const node = findNode(view, name);
  if (node === undefined || node.failures === 0 || sinceMs < cleanupSettlingMs) return false;
  return node.failedAt === undefined || node.failedAt !== findNode(before, name)?.failedAt;
}

/** Returns the command that clears PostgreSQL's failures on the node `name`, or on all nodes. */
export function cleanupArgv(view: View, name: string | undefined): Argv {
  const node = name === undefined ? [] : [`--node=${getNodeName(findNode(view, name))}`];
  return ['crm_resource', '--cleanup', `--resource=${view.clone}`, ...node];
}

function nextCleanupStep(view: View, progress: CommandProgress, name: string | undefined): CommandStep {
  if (!progress.done.includes('cleanup')) return buildRunStep('cleanup', 'clear the failures', cleanupArgv(view, name));
  const wanted = listFailedNodes(progress.before, name);
  const failed = listFailedNodes(view, name);
  const repeated = failed.filter((one) => hasFailedAgain(view, progress, one));
  if (repeated.length > 0) return endCommand(1, ...repeated.map((one) => describeRepeatedFailure(view, one)));
  if (failed.length === 0 && wanted.every((name) => isPostgresRunning(findNode(view, name))))
    return endCommand(0, `PostgreSQL runs on ${wanted.join(', ')} again`);
  const departure = firstDefined(...wanted.map((one) => findDeparture(view, progress.before, one)));
  return (
    endIfFailed(departure) ??
    waitUntilLimit(progress, `PostgreSQL runs on ${wanted.join(', ')}`, 'see cfha status for the remedy')
  );
}

function describeRepeatedFailure(view: View, name: string): string {
  return `PostgreSQL failed again on ${name}${formatFailureCause({ name, reason: findNode(view, name)?.reason })}`;
}
