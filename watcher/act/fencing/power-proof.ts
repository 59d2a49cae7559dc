// Decides which answers of fence devices prove that a node is powered off. Also decides when the watcher may reboot
// such a node by fencing.
import type { Cib } from '../../../lib/pacemaker/cib/sections.ts';
import { findClusterOption } from '../../../lib/pacemaker/cib/values.ts';
import { listNodePlugs, usesDisk, listPowerQueries, type PowerQuery } from '../../../lib/pacemaker/fencing/device.ts';
import type { FenceEvent } from '../../../lib/pacemaker/fencing/history.ts';
import { isSameNode } from '../../../lib/pacemaker/node-name.ts';
import { readFenceSetup } from '../../../lib/pacemaker/fencing/setup.ts';

/**
 * Returns the queries that together prove that a node is off. Returns no queries if the node might have another source
 * of power, or if the cluster's fencing action is not `reboot`. The watcher always requests a reboot, and would switch
 * on a node that the action `off` must leave off.
 */
export function listPowerOffProofQueries(cib: Cib, node: string): readonly PowerQuery[] {
  const action = findClusterOption(cib.properties, 'stonith-action') ?? 'reboot';
  const { devices } = readFenceSetup(cib, 0);
  const plugs = devices.flatMap((device) => listNodePlugs(device, node));
  // A plug is an outlet or a machine that a fence device switches. With fewer queries than plugs, an unchecked plug
  // might still power the node. The queries run at the same time, and a device may allow only one session.
  const queries = listPowerQueries(
    devices.filter((device) => !device.disabled && !usesDisk(device) && listNodePlugs(device, node).length === 1),
    [node],
  );
  return action === 'reboot' && queries.length === plugs.length ? queries : [];
}

const recentFencingMs = 60_000;

/**
 * Returns true if a recent fencing might be the reason why the node is off. The watcher then must not reboot the node,
 * because an administrator might want it to stay off.
 */
export function hasRecentFencing(events: readonly FenceEvent[], node: string, nowMs: number): boolean {
  return events.some(({ target, endedMs = nowMs }) => isSameNode(target, node) && nowMs - endedMs < recentFencingMs);
}
