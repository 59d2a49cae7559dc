// Builds the input of a fence agent from the options of its fence device.
// https://github.com/ClusterLabs/fence-agents/blob/main/doc/FenceAgentAPI.md
import { isSecretName } from '../../host/log.ts';
import type { Primitive } from '../cib/sections.ts';
import { parseHostMap } from './host-map.ts';
import { isSameNode, findValueForNode } from '../node-name.ts';

type Device = Pick<Primitive, 'attributes'>;

/**
 * The result of a test of the fence devices, which queries the power status of each node and fences no node. `atMs`: the time in ms since
 * 1970. `longestMs`: the duration of the slowest query.
 */
export type FenceProof = {
  readonly atMs: number;
  readonly longestMs: number;
};

/** Returns the names by which a fence device identifies the node, one for each plug; none if the device does not fence the node. */
export function listNodePlugs({ attributes }: Device, node: string): readonly string[] {
  const map = attributes['pcmk_host_map'];
  const list = attributes['pcmk_host_list'];
  const mapped = findValueForNode(Object.fromEntries(parseHostMap(map ?? '')), node);
  if (mapped !== undefined) return mapped.split(',');
  if (list !== undefined) return list.split(/[;,\s]+/).some((name) => isSameNode(name, node)) ? [node] : [];
  // Without pcmk_host_list and pcmk_host_map, Pacemaker queries the device for its hosts, unless pcmk_host_check is static-list. The node
  // name is then assumed to be the plug.
  return map === undefined && attributes['pcmk_host_check'] !== 'static-list' ? [node] : [];
}

/** Returns the first name (plug) by which a fence device identifies the node; undefined if the device does not fence the node. */
export function findFirstPlug(device: Device, node: string): string | undefined {
  return listNodePlugs(device, node)[0];
}

/** Returns the options that a fence agent reads from standard input, without Pacemaker's own `pcmk_` options. */
export function formatFenceOptions(device: Device, plug: string, action: string): string {
  const own = Object.entries(device.attributes).filter(([name]) => !name.startsWith('pcmk_') && name !== 'action');
  return [...own, ['action', action], ['plug', plug]].map(([name, value]) => `${name ?? ''}=${value ?? ''}\n`).join('');
}

/** Returns the values of the devices' secret options. Mask them in the output of a fence agent, which may repeat its options. */
export function listFenceSecrets(devices: readonly Device[]): string[] {
  const options = devices.flatMap(({ attributes }) => Object.entries(attributes));
  return options.filter(([name]) => isSecretName(name)).map(([, value]) => value);
}

/**
 * Returns true for fence_sbd, which resets a node but does not control its power. Such a device cannot switch a node on, or prove that a
 * node is off.
 */
export const isSbdDevice = ({ agent }: Pick<Primitive, 'agent'>): boolean => agent === 'stonith:fence_sbd';

/** True if the device's agent has the action `status`. */
export const reportsState = ({ agent }: Pick<Primitive, 'agent'>): boolean =>
  /^stonith:fence_(?!kdump|watchdog|heuristics)\w+$/.test(agent);

/** True if the device fences through a shared disk. The state of such a device says nothing about the power of a node. */
export const usesDisk = ({ agent }: Pick<Primitive, 'agent'>): boolean =>
  /^stonith:fence_(sbd|scsi|mpath)$/.test(agent);
