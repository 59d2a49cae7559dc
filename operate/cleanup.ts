// cfha cleanup: clear recorded failures, so that Pacemaker starts PostgreSQL again.
import { isSameNode } from '../lib/pacemaker/node-name.ts';
import { findNode, getNodeName, type View } from '../lib/pacemaker/cib/region-view.ts';
import { parseExitReason } from './status/exit-reason.ts';
import {
  endCommand,
  isPostgresRunning,
  refuseUnknownNode,
  waitUntilLimit,
  type CommandStep,
  type CommandPlan,
  type CommandProgress,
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

/** If a fail count is still set this many milliseconds after the cleanup, PostgreSQL has failed again. */
const repeatedFailureMs = 5000;

function nextCleanupStep(view: View, progress: CommandProgress, name: string | undefined): CommandStep {
  const node = name === undefined ? [] : [`--node=${getNodeName(findNode(view, name))}`];
  const argv = ['crm_resource', '--cleanup', `--resource=${view.clone}`, ...node] as const;
  if (!progress.done.includes('cleanup')) return { do: 'run', mark: 'cleanup', says: 'clear the failures', argv };
  const wanted = listFailedNodes(progress.before, name);
  const failed = listFailedNodes(view, name);
  if (failed.length > 0 && progress.sinceMs > repeatedFailureMs)
    return endCommand(1, ...failed.map((one) => describeRepeatedFailure(view, one)));
  if (failed.length === 0 && wanted.every((name) => isPostgresRunning(findNode(view, name))))
    return endCommand(0, `PostgreSQL runs on ${wanted.join(', ')} again`);
  return waitUntilLimit(progress, `PostgreSQL runs on ${wanted.join(', ')}`, 'see cfha status for the remedy');
}

function describeRepeatedFailure(view: View, name: string): string {
  const { reason } = findNode(view, name) ?? {};
  if (reason === undefined)
    return `PostgreSQL failed again on ${name}; for the cause: cfha explain, and pacemaker.log there`;
  const { code, words } = parseExitReason(reason);
  return `PostgreSQL failed again on ${name}: ${words}${code === undefined ? '' : ` (what to do: cfha explain ${code})`}`;
}
