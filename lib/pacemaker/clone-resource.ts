// Builds the commands that act on PostgreSQL's clone resource. crm_resource(8).
import type { Argv } from '../host/processes/exec.ts';
import { findNode, type NodeView, type View } from './cib/region-view.ts';

/** Returns a `crm_resource` command for Pacemaker's clone resource of PostgreSQL. */
export const cloneResourceArgv = ({ clone }: Pick<View, 'clone'>, ...options: readonly string[]): Argv => [
  'crm_resource',
  `--resource=${clone}`,
  ...options,
];

export const disableCloneArgv = (view: View): Argv =>
  cloneResourceArgv(view, '--meta', '--set-parameter=target-role', '--parameter-value=Stopped');

export const enableCloneArgv = (view: View): Argv =>
  cloneResourceArgv(view, '--meta', '--delete-parameter=target-role');

/**
 * Returns the command that erases the instance's fail counts and history on a node. Pacemaker then probes the instance
 * again.
 */
export const refreshArgv = (view: Pick<View, 'clone'>, node: string): Argv =>
  cloneResourceArgv(view, '--refresh', `--node=${node}`);

export const hasFailureRecord = ({ failures, leftFailure }: NodeView): boolean =>
  failures > 0 || leftFailure !== undefined;

/**
 * Returns the command that clears a node's failures. `--cleanup` deletes the count of an expired failure, and leaves
 * its record for ever. So it serves only a node without a known failure, which it spares the probe.
 */
export function cleanupArgv(view: View, name: string): Argv {
  const node = findNode(view, name);
  return node !== undefined && hasFailureRecord(node)
    ? refreshArgv(view, node.name)
    : cloneResourceArgv(view, '--cleanup', `--node=${node?.name ?? name}`);
}

export const listCleanupCommands = (view: View): readonly Argv[] =>
  view.nodes.filter(({ online }) => online).map(({ name }) => cleanupArgv(view, name));
