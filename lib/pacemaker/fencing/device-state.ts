// Reads what Pacemaker's own operations have found about a fence device. Pure.
import { children, type Element } from '../cib/element.ts';
import { hasFailed, hasFailedStart, isResourceRunning } from '../cib/operations.ts';
import type { Cib } from '../cib/sections.ts';
import { isSameNode } from '../node-name.ts';

/** `failed`: the last operation has failed, or the device runs nowhere after a failed start. */
export type DeviceState = { readonly id: string; readonly failed: boolean; readonly startedOn?: readonly string[] };

/** Only the nodes in `online` count. The history of a lost node stays in the CIB until that node is fenced. */
export function readDeviceState({ status }: Cib, id: string, online: readonly string[]): DeviceState {
  const nameOf = ({ attributes }: Element): string => attributes['uname'] ?? '';
  const states = children(status, 'node_state').filter((state) =>
    online.some((name) => isSameNode(name, nameOf(state))),
  );
  const startedOn = states.filter((state) => isResourceRunning(state, id)).map(nameOf);
  const failed = states.some((state) => hasFailed(state, id) || (startedOn.length === 0 && hasFailedStart(state, id)));
  return { id, failed, startedOn };
}
