// Decides which answers of fence devices prove that a node is powered off. Also decides when the watcher may reboot such a node by fencing.
import { descendants } from '../../lib/pacemaker/cib/element.ts';
import { readPrimitive, type Cib } from '../../lib/pacemaker/cib/sections.ts';
import { isSbdDevice, listNodePlugs } from '../../lib/pacemaker/fence-device.ts';
import type { FenceEvent } from '../../lib/pacemaker/fence-history.ts';
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import { listPowerQueries, type PowerQuery } from '../recorder/fence-proof.ts';

/**
 * Returns the queries that together prove that a node is off. Returns no queries if the node might have another source of power, or if the
 * cluster's fencing action is not `reboot`. The watcher always requests a reboot, and would switch on a node that the action `off` must
 * leave off.
 */
export function listPowerOffProofQueries(cib: Cib, node: string): readonly PowerQuery[] {
  const { 'stonith-action': former = 'reboot', 'fencing-action': action = former } = cib.properties;
  const plugs = descendants(cib.resources, 'primitive')
    .map(readPrimitive)
    .flatMap((one) => (one.agent.startsWith('stonith:') ? listNodePlugs(one, node) : []));
  // A plug is an outlet or a machine that a fence device switches. A query covers only the node's first plug of a device, and only a device
  // that reports the power state. With fewer queries than plugs, an unchecked plug might still power the node.
  const queries = listPowerQueries(cib, [node]).filter(({ device }) => !isSbdDevice(device));
  return action === 'reboot' && queries.length === plugs.length ? queries : [];
}

const recentFencingMs = 60_000;

/**
 * Returns true if a recent fencing might be the reason why the node is off. The watcher then must not reboot the node, because an
 * administrator might want it to stay off.
 */
export function hasRecentFencing(events: readonly FenceEvent[], node: string, nowMs: number): boolean {
  return events.some(({ target, endedMs = nowMs }) => isSameNode(target, node) && nowMs - endedMs < recentFencingMs);
}
