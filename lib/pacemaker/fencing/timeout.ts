// Finds the fence devices whose agent may need longer for a reboot than Pacemaker waits. Pacemaker then begins the
// fencing again.
import { parseDurationSeconds } from '../cib/values.ts';
import { getAgentName, usesDisk, type Device } from './device.ts';
import { findShape, switchesPower } from './power/shape.ts';

/**
 * The agents whose `power_timeout` is more than 30 s by default: the seconds that they allow for each change of power.
 */
export const slowAgents: ReadonlyMap<string, number> = new Map([
  ['fence_aliyun', 60],
  ['fence_aws', 60],
  ['fence_azure_arm', 150],
  ['fence_gce', 60],
  ['fence_ibm_powervs', 120],
  ['fence_kubevirt', 40],
  ['fence_openstack', 60],
]);

/** The seconds that Pacemaker allows for a reboot, and those that the agent may need. */
export type ShortTimeout = { readonly device: string; readonly allowed: number; readonly needed: number };

/** `clusterSeconds`: the property stonith-timeout. */
export const readRebootTimeout = ({ attributes }: Device, clusterSeconds = 60): number =>
  parseDurationSeconds(attributes['pcmk_reboot_timeout']) ?? clusterSeconds;

export function listShortTimeouts(devices: readonly Device[], clusterSeconds?: number): readonly ShortTimeout[] {
  return devices
    .filter((device) => !usesDisk(device))
    .map((device) => {
      const { power_timeout: power, pcmk_reboot_action: action } = device.attributes;
      const each = parseDurationSeconds(power) ?? slowAgents.get(getAgentName(device)) ?? 0;
      const allowed = readRebootTimeout(device, clusterSeconds);
      return { device: device.id, allowed, needed: action === 'off' ? each : 2 * each };
    })
    .filter(({ allowed, needed }) => allowed < needed);
}

/**
 * The agent of a board logs in again for each order and each look. Other agents spend most of a query on their one
 * login.
 */
const queriesByAction = { off: { board: 3, others: 2 }, reboot: { board: 5, others: 2 } } as const;

/** Returns how many queries take as long as an action, without the time in which the power changes. */
export const countQueries = (device: Device, action: 'off' | 'reboot'): number =>
  queriesByAction[action][findShape(device) === 'board' ? 'board' : 'others'];

/** The pause after an order: `power_wait` of fence_ipmilan. */
export const switchSeconds = 2;

/** Judges the timeout by how long the device has needed to report a machine's state. */
export function findSlowAnswer(
  device: Device,
  querySeconds: number,
  clusterSeconds?: number,
): ShortTimeout | undefined {
  const action = device.attributes['pcmk_reboot_action'] === 'off' ? 'off' : 'reboot';
  const allowed = readRebootTimeout(device, clusterSeconds);
  const needed = Math.ceil(countQueries(device, action) * querySeconds + (action === 'off' ? 1 : 2) * switchSeconds);
  return switchesPower(device) && allowed < needed ? { device: device.id, allowed, needed } : undefined;
}
