// The fence devices of a region. The region file has either one device or a list of devices; `listFenceDevices` returns
// a list in both cases.
import { formatUrlHost } from '../../lib/host/network/address.ts';
import { hiddenValue, locateHiddenOption } from '../../lib/pacemaker/fencing/agent-call.ts';
import type { Device } from '../../lib/pacemaker/fencing/device.ts';
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import type { RegionSpec } from '../file/schema.ts';
import { calculateMessageWait, type SbdSpec } from '../file/schema/fencing.ts';

export type FenceDevice = {
  /** The name of the device in the region file, and of its resource in Pacemaker. */
  readonly name: string;
  /** Fencing level: Pacemaker tries level 1 first. All devices of a level must succeed. */
  readonly level: number;
  readonly agent: string;
  readonly options: Readonly<Record<string, string>>;
  readonly hasPassword: boolean;
  /** The names of the key `secrets`. `options` has them too, with the value by which the CIB hides one. */
  readonly secrets: readonly string[];
  /** Name of each node's virtual machine in the fence device, by node; undefined for a device without machine names. */
  readonly machines: Readonly<Record<string, string>> | undefined;
  /** The nodes that the device can switch off. */
  readonly nodes: readonly string[];
};

/** The name of the fence device if the region file describes a single device without `fencing.devices`. */
export const singleDeviceName = 'fencing';

/** Returns all fence devices, in the order of the region file; none if the watchdogs alone fence. */
export function listFenceDevices({ fencing, nodes }: RegionSpec): readonly FenceDevice[] {
  if (fencing.sbd !== undefined) return [buildSbdDevice(fencing.sbd, nodes)];
  const { agent, options, hosts, password, devices } = fencing;
  const single = { name: singleDeviceName, level: 1, options, password, hosts, nodes: undefined, secrets: undefined };
  const given = devices ?? (agent === undefined ? [] : [{ ...single, agent }]);
  const spelled = (name: string) => nodes.find((node) => isSameNode(node.name, name))?.name ?? name;
  return given.map((one) => {
    const machines =
      one.hosts && Object.fromEntries(Object.entries(one.hosts).map(([node, machine]) => [spelled(node), machine]));
    const secrets = Object.keys(one.secrets ?? {});
    return {
      name: one.name,
      level: one.level,
      agent: one.agent,
      options: {
        ...(urlAgentPattern.test(one.agent) ? bracketIpv6Host(one.options) : one.options),
        ...Object.fromEntries(secrets.map((name) => [name, hiddenValue])),
      },
      hasPassword: one.password !== undefined,
      secrets,
      machines,
      nodes: machines === undefined ? (one.nodes ?? []).map(spelled) : Object.keys(machines),
    };
  });
}

/**
 * Returns the fence device for `fencing.sbd`. sbd needs `msgwait` seconds to fence a node. The timeouts of fence_sbd
 * and of Pacemaker are set longer than that, because otherwise every fencing would time out.
 */
function buildSbdDevice(sbd: SbdSpec, nodes: RegionSpec['nodes']): FenceDevice {
  const [agentSeconds = '', pacemakerSeconds = ''] = [10, 60].map((more) => String(calculateMessageWait(sbd) + more));
  const timeouts = { pcmk_reboot_timeout: pacemakerSeconds, pcmk_off_timeout: pacemakerSeconds };
  return {
    name: singleDeviceName,
    level: 1,
    agent: 'fence_sbd',
    hasPassword: false,
    secrets: [],
    machines: undefined,
    options: { devices: sbd.disks.join(','), power_timeout: agentSeconds, ...timeouts },
    nodes: nodes.map(({ name }) => name),
  };
}

/** The fence agents that build a URL from their option `ip` and a port. In a URL an IPv6 address needs brackets. */
const urlAgentPattern = /^fence_(cisco_ucs|docker|pve|redfish|rhevm|vmware_rest|vmware_soap|vmware_vcloud)$/;

function bracketIpv6Host(options: FenceDevice['options']): FenceDevice['options'] {
  const isHost = (name: string) => name === 'ip' || name === 'ipaddr';
  return Object.fromEntries(
    Object.entries(options).map(([name, value]) => [name, isHost(name) ? formatUrlHost(value) : value]),
  );
}

/** Returns the device as a resource with the options of the region file, without those that bootstrap adds. */
export function toPacemakerDevice({ name, agent, options }: FenceDevice): Device {
  return { id: name, agent: `stonith:${agent}`, attributes: options };
}

/** Returns the names of the fence agents that the region uses, without duplicates. */
export function listFenceAgents(spec: RegionSpec): readonly string[] {
  return [...new Set(listFenceDevices(spec).map(({ agent }) => agent))];
}

/**
 * One level of Pacemaker's fencing topology. `target`: the node. `index`: the level's number. `devices`: their names,
 * separated by commas.
 */
export type FencingLevel = { readonly target: string; readonly index: string; readonly devices: string };

/** Returns the fencing levels of each node; none if each node has only one device. */
export function listFencingLevels(spec: RegionSpec): readonly FencingLevel[] {
  const all = listFenceDevices(spec);
  const hasSeveral = spec.nodes.some(({ name }) => all.filter(({ nodes }) => nodes.includes(name)).length > 1);
  return hasSeveral ? listDeviceLevels(spec) : [];
}

/** Returns the levels of each node's devices, even for a single device. */
export function listDeviceLevels(spec: RegionSpec): readonly FencingLevel[] {
  const all = listFenceDevices(spec);
  const of = (node: string) => all.filter(({ nodes }) => nodes.includes(node));
  return spec.nodes.flatMap(({ name }) =>
    [...new Set(of(name).map(({ level }) => level))]
      .toSorted((a, b) => a - b)
      .map((level) => ({
        target: name,
        index: String(level),
        devices: of(name)
          .filter((device) => device.level === level)
          .map((device) => device.name)
          .join(','),
      })),
  );
}

export const fencePasswordPath = ({ name }: Pick<FenceDevice, 'name'>): string =>
  name === singleDeviceName ? '/etc/cfha/fencing.password' : `/etc/cfha/fencing-${name}.password`;
/**
 * Returns the path of the script that prints a fence device's password. Fence agents call this script, so the CIB does
 * not contain the password.
 */
export const fencePasswordScriptPath = ({ name }: Pick<FenceDevice, 'name'>): string =>
  name === singleDeviceName ? '/etc/cfha/fencing-password' : `/etc/cfha/fencing-${name}-password`;

/** Returns the files of a node that have the secrets of a device. */
export function listFenceSecretPaths({
  name,
  hasPassword,
  secrets,
}: Pick<FenceDevice, 'name' | 'hasPassword' | 'secrets'>): readonly string[] {
  return [
    ...(hasPassword ? [fencePasswordPath({ name }), fencePasswordScriptPath({ name })] : []),
    ...secrets.map((option) => locateHiddenOption(name, option)).flatMap((path) => [path, `${path}.sign`]),
  ];
}
