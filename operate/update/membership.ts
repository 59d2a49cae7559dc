// Refuses a command that acts on the nodes of the region file while the cluster has other nodes. Pure.
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { findNode, getNodeName, type View } from '../../lib/pacemaker/cib/region-view.ts';
import { parseNodeChangeId } from '../../lib/pacemaker/node-change.ts';
import { isReader } from '../../lib/pacemaker/node-roles.ts';
import type { Procedure } from './procedure.ts';

/**
 * A node that an outdated file lacks would keep its data through an upgrade or restore, and could be promoted with
 * them.
 */
export function expectSameNodes(view: View, listed: readonly string[]): void {
  if (view.nodes.length !== listed.length || listed.some((node) => findNode(view, node) === undefined))
    throw new OperationalError(
      `the cluster has the nodes ${view.nodes.map(getNodeName).join(', ')}, but the region file has ${listed.join(', ')}`,
    );
}

/**
 * Only bootstrap can finish such a change, and bootstrap refuses a region that is stopped or has an unfinished
 * procedure.
 */
export function expectNoNodeChange({ bans }: View): void {
  const [node] = bans.flatMap(({ id }) => parseNodeChangeId(id) ?? []);
  if (node !== undefined)
    throw new OperationalError(
      `cfha bootstrap has not finished adding or removing ${node}. First repeat that command with the same arguments`,
    );
}

/**
 * Nodes and roles may change while a procedure waits for --accept. A rollback empties every node but the former
 * primary.
 */
export function expectRollbackNodes(view: View, { primary, successor }: Procedure): void {
  const removed = [primary, successor].find((node) => findNode(view, node) === undefined);
  if (removed !== undefined)
    throw new OperationalError(
      `--back needs ${removed}, which has left the region. Add that node again, or use --accept`,
    );
  if (isReader(findNode(view, primary)))
    throw new OperationalError(
      `--back promotes ${primary}, which is a reader now. First make it a standby with cfha apply`,
    );
}
