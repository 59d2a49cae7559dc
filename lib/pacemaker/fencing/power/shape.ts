// The shapes of the fence devices that switch power, and the machine that such a device reaches for a node. Pure.
import { getOwn } from '../../../own-property.ts';
import { isTrue } from '../../cib/values.ts';
import { findFixedMachine, getAgentName, listNodePlugs, reportsState, usesDisk, type Device } from '../device.ts';
import { isUsableLevel, listFenceLevels } from '../levels.ts';
import type { FenceSetup } from '../setup.ts';

/**
 * `machines`: one endpoint knows machines by name, as a hypervisor does. `board`: the address selects the server, and
 * the agent ignores any name. `outlets`: the device reports the state of an outlet, which stays on when its server
 * shuts down.
 */
export type Shape = 'machines' | 'board' | 'outlets';

// `cfha init` and the checks of a saved CIB have no agent to ask. The suite `stack` compares the boards with the
// agents' metadata.
const boards = /^fence_(alom|amt(_ws)?|drac|idrac|ilo\d?(_ssh)?|ilo_mp|imm|ipmilan(plus)?|redfish|rsa|rsb)$/;
const outlets =
  /^fence_((apc|eaton|tripplite|cyberpower)(_snmp|_ssh)?|cdu|emerson|eps(r2)?|ipdu|lindypdu|netio|raritan(_px3)?|shelly_gen2|wti)$/;
const networkSwitches = /^fence_(brocade|cisco_mds|ifmib|sanbox2)$/;

type NamedDevice = Pick<Device, 'agent'> & Partial<Pick<Device, 'attributes'>>;

/** fence_drac5 reads the plug only at the controller of a blade chassis. */
const isSingleDrac = (device: NamedDevice): boolean =>
  getAgentName(device) === 'fence_drac5' && device.attributes?.['drac_version']?.endsWith('MC') !== true;

export function findShape(device: NamedDevice): Shape {
  if (boards.test(getAgentName(device)) || isSingleDrac(device)) return 'board';
  return outlets.test(getAgentName(device)) ? 'outlets' : 'machines';
}

export const switchesPower = (device: Device): boolean =>
  reportsState(device) && !usesDisk(device) && !networkSwitches.test(getAgentName(device));

/** Returns the devices that switch a node's power, for each usable level that has any. */
export function listPowerLevels(setup: FenceSetup, node: string): readonly (readonly Device[])[] {
  const others = setup.nodes.filter((one) => one !== node);
  return listFenceLevels(setup, node, others)
    .filter(isUsableLevel)
    .map((level) => level.flatMap(({ id }) => setup.devices.filter((one) => one.id === id && switchesPower(one))))
    .filter((devices) => devices.length > 0);
}

/** Returns the option by which the device finds a node's machine. */
export function nameMachineOption(device: Device): 'ip' | 'plug' | 'pcmk_host_map' {
  if (findShape(device) === 'board' && !isTrue(device.attributes['port_as_ip'])) return 'ip';
  return findFixedMachine(device) === undefined ? 'pcmk_host_map' : 'plug';
}

/** The options that select a part of the device behind one address, such as a blade or a chained strip. */
const partOptions = ['ipport', 'target', 'systems_uri', 'switch', 'managed', 'suborg', 'filter'];

/**
 * Returns a text for each thing that the device switches for a node. Two devices give the same text for the same thing.
 */
export function listSwitchedMachines(device: Device, node: string): readonly string[] {
  const { ipaddr = device.id, ip = ipaddr } = device.attributes;
  const place = [ip, ...partOptions.flatMap((name) => getOwn(device.attributes, name) ?? [])].join(' ');
  const isNamed = nameMachineOption(device) !== 'ip';
  return listNodePlugs(device, node).map((plug) => (isNamed ? `${plug} at ${place}` : `the board at ${place}`));
}
