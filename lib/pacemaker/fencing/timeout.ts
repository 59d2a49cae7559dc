// Finds the fence devices whose agent may need longer for a reboot than Pacemaker waits. Pacemaker then begins the fencing again.
import { parseDurationSeconds } from '../cib/values.ts';
import { getAgentName, usesDisk, type Device } from './device.ts';

/** The agents whose `power_timeout` is more than 30 s by default: the seconds that they allow for each change of power. */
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
export function listShortTimeouts(devices: readonly Device[], clusterSeconds = 60): readonly ShortTimeout[] {
  return devices
    .filter((device) => !usesDisk(device))
    .map((device) => {
      const { power_timeout: power, pcmk_reboot_timeout: limit, pcmk_reboot_action: action } = device.attributes;
      const each = parseDurationSeconds(power) ?? slowAgents.get(getAgentName(device)) ?? 0;
      const allowed = parseDurationSeconds(limit) ?? clusterSeconds;
      return { device: device.id, allowed, needed: action === 'off' ? each : 2 * each };
    })
    .filter(({ allowed, needed }) => allowed < needed);
}
