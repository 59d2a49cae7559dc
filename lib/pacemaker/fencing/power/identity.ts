// Compares the machine that a fence device would switch with the machine of a node. Pure.
import { getAgentName, type Device } from '../device.ts';

/** `untold`: the device or the node has no UUID to compare. */
export type Identity = 'same' | 'stranger' | 'untold';

/** These hypervisors give a guest the UUID by which their agents know it. */
export const knowsUuids = (device: Pick<Device, 'agent'>): boolean =>
  /^fence_(vmware_soap|virsh|rhevm)$/.test(getAgentName(device));

/** The lines of this agent's list are NAME,UUID. */
export const listsUuids = (device: Pick<Device, 'agent'>): boolean => getAgentName(device) === 'fence_vmware_soap';

/** Returns the 32 digits. Firmware without a UUID reports only zeros or only ones. */
export function parseUuid(text: string): string | undefined {
  const uuid = text.trim().toLowerCase();
  if (!/^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/.test(uuid)) return undefined;
  const digits = uuid.replaceAll('-', '');
  return /^(0+|f+)$/.test(digits) ? undefined : digits;
}

/** From SMBIOS 2.6 on, the first three fields are little-endian, but a vCenter shows their bytes in order. */
function swapByteOrder(digits: string): string {
  const reverse = (from: number, to: number): string =>
    (digits.slice(from, to).match(/../g) ?? []).toReversed().join('');
  return reverse(0, 8) + reverse(8, 12) + reverse(12, 16) + digits.slice(16);
}

/** Returns the UUID of a plug that is one, or that has a line in the device's list. */
export function findMachineUuid(plug: string, list: string): string | undefined {
  const line = list.split('\n').find((one) => one.slice(0, one.lastIndexOf(',')) === plug);
  return parseUuid(plug) ?? parseUuid(line?.slice(plug.length + 1) ?? '');
}

export function compareUuids(machine: string | undefined, own: readonly string[]): Identity {
  if (machine === undefined || own.length === 0) return 'untold';
  return own.some((one) => one === machine || swapByteOrder(one) === machine) ? 'same' : 'stranger';
}
