// What the options of a fence device say: which nodes it fences, and by which names.
import { isSecretName } from '../../host/secrets/names.ts';
import { getOwn } from '../../own-property.ts';
import type { Primitive } from '../cib/sections.ts';
import { isEarlierVersion } from '../dialect.ts';
import { isSameNode } from '../node-name.ts';
import { parseHostMap } from './host-map.ts';

export type Device = Pick<Primitive, 'id' | 'agent' | 'attributes'> & {
  /** The version of the Pacemaker that reads the attributes. */
  readonly pacemaker?: string | undefined;
};

type DeviceOptions = Pick<Device, 'attributes' | 'pacemaker'>;

/**
 * The result of a test of the fence devices, which queries the power status of each node and fences no node. `atMs`:
 * the time in ms since
 * 1970. `longestMs`: the duration of the slowest query.
 */
export type FenceProof = {
  readonly atMs: number;
  readonly longestMs: number;
};

/**
 * Returns the option from which the agent takes the machine; undefined if the agent gets none. `plug` and `port` are
 * one option to an agent. If both are set, `plug` counts, because Pacemaker sends it last.
 */
export function findHostArgument({ attributes, pacemaker = '2' }: DeviceOptions): string | undefined {
  const { pcmk_host_argument: name = isEarlierVersion(pacemaker, [3, 0, 1]) ? 'port' : 'plug' } = attributes;
  const own = ['plug', 'port'].find((one) => Object.hasOwn(attributes, one));
  if (name.toLowerCase() === 'none') return own;
  return name === 'port' ? (own ?? name) : name;
}

/**
 * Returns the machine that the device's own options name. Pacemaker passes it for every node, even if it is the word
 * `dynamic`.
 */
export function findFixedMachine(device: DeviceOptions): string | undefined {
  const argument = findHostArgument(device);
  return argument === undefined ? undefined : getOwn(device.attributes, argument);
}

/** Returns the name by which a fence device identifies the node; undefined if the device does not fence the node. */
export function findMachine(device: DeviceOptions, node: string): string | undefined {
  const mapped = parseHostMap(device.attributes['pcmk_host_map'] ?? '', device.pacemaker).get(node.toLowerCase());
  if (mapped === undefined && !fencesUnmappedNode(device, node)) return undefined;
  return findFixedMachine(device) ?? mapped ?? node;
}

function fencesUnmappedNode({ attributes }: DeviceOptions, node: string): boolean {
  const { pcmk_host_map: map, pcmk_host_list: list, pcmk_host_check: check = '' } = attributes;
  if (check.toLowerCase() === 'none') return true;
  if (list !== undefined) return list.split(/[;,\s]+/).some((name) => isSameNode(name, node));
  // Without a list and a map, Pacemaker asks the device, which is assumed to know the node.
  return map === undefined && check.toLowerCase() !== 'static-list';
}

/**
 * Splits the name of a machine as the agent does: `1,2` is a machine with two plugs, such as the outlets of its power
 * supplies.
 */
export function splitPlugs(device: DeviceOptions, machine: string): readonly string[] {
  const { plug_separator: separator = ',' } = device.attributes;
  return /^(plug|port)$/.test(findHostArgument(device) ?? '') ? machine.split(separator) : [machine];
}

/** Returns the plugs of a node's machine; none if the device does not fence the node. */
export function listNodePlugs(device: DeviceOptions, node: string): readonly string[] {
  const machine = findMachine(device, node);
  return machine === undefined ? [] : splitPlugs(device, machine);
}

/** A query of one plug of a node at one fence device. */
export type PowerQuery = { readonly device: Device; readonly node: string; readonly plug: string };

/** Returns a query for each plug of these nodes, at each device that can answer it. */
export function listPowerQueries(devices: readonly Device[], nodes: readonly string[]): readonly PowerQuery[] {
  return devices
    .filter(reportsState)
    .flatMap((device) => nodes.flatMap((node) => listNodePlugs(device, node).map((plug) => ({ device, node, plug }))));
}

/** Returns the name of the agent's program. */
export const getAgentName = ({ agent }: Pick<Device, 'agent'>): string => agent.replace('stonith:', '');

/**
 * Returns the values of the devices' secret options. Mask them in the output of a fence agent, which may repeat its
 * options.
 */
export function listFenceSecrets(devices: readonly DeviceOptions[]): string[] {
  const options = devices.flatMap(({ attributes }) => Object.entries(attributes));
  return options.filter(([name]) => isSecretName(name)).map(([, value]) => value);
}

/**
 * Returns true for fence_sbd, which resets a node but does not control its power. Such a device cannot switch a node
 * on, or prove that a node is off.
 */
export const isSbdDevice = ({ agent }: Pick<Primitive, 'agent'>): boolean => agent === 'stonith:fence_sbd';

/** True if the device's agent has the action `status`. */
export const reportsState = ({ agent }: Pick<Primitive, 'agent'>): boolean =>
  /^stonith:fence_(?!kdump|watchdog|heuristics|ovh$|rcd_serial)\w+$/.test(agent);

/**
 * True if the device fences through a shared disk. The state of such a device says nothing about the power of a node.
 */
export const usesDisk = ({ agent }: Pick<Primitive, 'agent'>): boolean =>
  /^stonith:fence_(sbd|scsi|mpath)$/.test(agent);
