// Decides when the watcher acts. Pure. The watcher only shortens waits: without the watcher, Pacemaker detects the same
// failure, or fences the same node, some seconds later.
import { findNode, findPrimaryNode, type View } from '../../lib/pacemaker/cib/region-view.ts';
import { isTrue, parseScore } from '../../lib/pacemaker/cib/values.ts';
import { isUnmanaged } from '../../status/judge/cluster/storage-rules.ts';
import { isTurnedOff } from '../../meta/automatic/turn-off.ts';

/** The state of the region, and the name of this node in it. */
export type LocalView = { readonly view: View; readonly node: string };

/** Returns why Pacemaker would not recover PostgreSQL on a node now; undefined if it would. */
export function findUnmanagedReason({ view, node }: LocalView): string | undefined {
  if (view.maintenance) return 'the cluster is in maintenance mode';
  return findNode(view, node)?.monitored === true && isTrue(view.meta['is-managed'], true)
    ? undefined
    : `Pacemaker does not manage PostgreSQL on ${node}`;
}

/**
 * Returns why the watcher must neither kill nor report the server of this node. Returns undefined if the server is a
 * primary that Pacemaker counts as healthy.
 */
export function findReasonNotToAct({ view, node }: LocalView): string | undefined {
  const own = findNode(view, node);
  if (own?.role !== 'Promoted') return `${node} is not the primary`;
  if (own.pendingOperation !== undefined) return `Pacemaker runs the action ${own.pendingOperation}`;
  return own.failing ? 'Pacemaker has recorded the failure' : findUnmanagedReason({ view, node });
}

/**
 * Returns why the watcher must not report the death of this node's postmaster; undefined if the watcher must report it.
 * Pacemaker 2.1 counts one `crm_resource --fail` as two failures. The double count could cause a failover where
 * migration-threshold permits a restart in place. So the watcher reports only the failure that reaches
 * migration-threshold anyway.
 */
export function findReasonNotToReport(local: LocalView): string | undefined {
  if (isTurnedOff('report_crash', local.view)) return 'the key turn_off has report_crash';
  const failures = findNode(local.view, local.node)?.failures ?? 0;
  const isLast = failures + 1 === parseScore(local.view.meta['migration-threshold']);
  return findReasonNotToAct(local) ?? (isLast ? undefined : 'migration-threshold permits a restart in place');
}

/**
 * Returns the other node of a two-node cluster if that node is the primary and can be fenced; otherwise undefined.
 * Pacemaker would fence that node only after priority-fencing-delay. With three nodes, the majority fences without a
 * delay. A node that has shut down cleanly is no longer the primary, and is never returned. Fencing would reboot that
 * node, and so undo the shutdown.
 */
export function findFenceablePrimary({ view, node }: LocalView): string | undefined {
  const target = findPrimaryNode(view)?.name;
  if (target === undefined || findNode(view, target) === findNode(view, node)) return undefined;
  const isFenceable = view.nodes.length === 2 && view.stonith && view.quorate;
  return isFenceable && findUnmanagedReason({ view, node: target }) === undefined ? target : undefined;
}

/**
 * Returns the primary if it is the other node with this Corosync id, and if this node may switch its suspended machine
 * off.
 */
export function findLostPrimary({ view, node }: LocalView, id: string): string | undefined {
  const primary = findPrimaryNode(view);
  if (primary?.corosyncId !== id || primary === findNode(view, node)) return undefined;
  return view.quorate && view.stonith && !isUnmanaged(view, primary) ? primary.name : undefined;
}

/** Returns what a line of Corosync's log reports about the other node; undefined for all other lines. */
export function parseLinkChange(line: string): 'lost' | 'back' | undefined {
  if (/\[KNET *\] host: host: \d+ has no active links/.test(line)) return 'lost';
  return /\[KNET *\] rx: host: \d+ link: \d+ is up/.test(line) ? 'back' : undefined;
}
