// Tells a waiting command that its step has failed on a node. Pure.
import { findNode, type NodeView, type View } from '../../lib/pacemaker/cib/region-view.ts';
import { parseExitReason } from '../../status/facts/exit-reason.ts';

/** Describes how a node has left the cluster since `before`; undefined if it has not. */
export function findDeparture(view: View, before: View, name: string): string | undefined {
  const hasLeft = findNode(before, name)?.online === true && findNode(view, name)?.online !== true;
  return hasLeft ? `${name} has left the cluster` : undefined;
}

/** Like `findDeparture`, and also describes a new failure of PostgreSQL. */
export function findNewFailure(view: View, before: View, name: string): string | undefined {
  const node = findNode(view, name);
  return node !== undefined && hasFailedSince(node, findNode(before, name) ?? node)
    ? `PostgreSQL failed on ${name}${formatFailureCause(node)}`
    : findDeparture(view, before, name);
}

/**
 * Like `findNewFailure`, without failed monitors. A standby's monitor fails on purpose if a start must rewind or clone
 * the node.
 */
export function findFailedStart(view: View, before: View, name: string): string | undefined {
  if (findNode(view, name)?.failures === Infinity) return findNewFailure(view, before, name);
  return findDeparture(view, before, name);
}

/** Joins the failures of several nodes of which one would be enough; undefined while one of them has none. */
export function joinIfAllFailed(failures: readonly (string | undefined)[]): string | undefined {
  return failures.length === 0 || failures.includes(undefined) ? undefined : failures.join('; ');
}

/** The count stays at Infinity after another failed start, so only the time shows that one. */
function hasFailedSince({ failures, failedAt = 0 }: NodeView, before: NodeView): boolean {
  return failures > before.failures || (failures > 0 && failedAt > (before.failedAt ?? 0));
}

/** Returns the end of a sentence about the node's last failure. */
export function formatFailureCause({ name, reason }: Pick<NodeView, 'name' | 'reason'>): string {
  if (reason === undefined) return `; for the cause: cfha explain --on ${name}, and pacemaker.log there`;
  const { code, words } = parseExitReason(reason);
  return `: ${words}${code === undefined ? '' : ` (what to do: cfha explain ${code})`}`;
}
