// Decides which answers of fence devices prove that a machine is off, and when the watcher may switch it on again.
import { descendants } from '../../lib/pacemaker/cib/element.ts';
import { readPrimitive, type Cib } from '../../lib/pacemaker/cib/sections.ts';
import { findNodeInDevice } from '../../lib/pacemaker/fence-device.ts';
import type { FenceEvent } from '../../lib/pacemaker/fence-history.ts';
import { parseHostMap } from '../../lib/pacemaker/fence-host-map.ts';
import { isSameNode, valueOfNode } from '../../lib/pacemaker/node-name.ts';
import { listPowerQueries, type PowerQuery } from '../recorder/fence-proof.ts';

/**
 * Returns the queries that together prove that a node is off. Returns none if the machine may have another source of power, or if Pacemaker
 * would leave a fenced machine off.
 */
export function listProvingQueries(cib: Cib, node: string): readonly PowerQuery[] {
  const { 'stonith-action': former = 'reboot', 'fencing-action': action = former } = cib.properties;
  const devices = descendants(cib.resources, 'primitive')
    .map(readPrimitive)
    .filter((one) => one.agent.startsWith('stonith:') && findNodeInDevice(one, node) !== undefined);
  const hasSeveralPlugs = devices.some(({ attributes }) =>
    valueOfNode(Object.fromEntries(parseHostMap(attributes['pcmk_host_map'] ?? '')), node)?.includes(','),
  );
  const queries = listPowerQueries(cib, [node]);
  return action === 'reboot' && !hasSeveralPlugs && queries.length === devices.length ? queries : [];
}

const recentMs = 60_000;

/** Returns true if a fencing may be why the machine is off. An administrator may have wanted it to stay off. */
export function hasRecentFencing(events: readonly FenceEvent[], node: string, nowMs: number): boolean {
  return events.some(({ target, endedMs = nowMs }) => isSameNode(target, node) && nowMs - endedMs < recentMs);
}
