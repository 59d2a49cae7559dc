// Findings about fence devices that would not fence, although they answer. A region file with such a device stays
// readable, so that the commands for a running region keep working.
import { getOwn } from '../../../../lib/own-property.ts';
import {
  listSharedMachines,
  listUnsafeOptions,
  type DeviceUse,
} from '../../../../lib/pacemaker/fencing/power/hazards.ts';
import { toPacemakerDevice, type FenceDevice } from '../../../../region/inventory/fence-devices.ts';
import type { Message } from '../../../../region/messages.ts';

function listUses(given: FenceDevice): readonly DeviceUse[] {
  const device = toPacemakerDevice(given);
  return given.nodes.map((node) => {
    const plug = getOwn(given.machines, node) ?? node;
    return { node, device: { ...device, attributes: { ...device.attributes, plug } } };
  });
}

export function listHazardFindings(devices: readonly FenceDevice[]): Message[] {
  return [
    ...listSharedMachines(devices.flatMap(listUses)).map(({ device, machine, nodes }): Message => ({
      code: 'FENCING_SHARED',
      device,
      machine,
      nodes: nodes.join(' and '),
    })),
    ...listUnsafeOptions(devices.map(toPacemakerDevice)).map(({ device, option, value, safe, because }): Message => ({
      code: 'FENCING_OPTION_WRONG',
      device,
      option,
      problem: `is ${value}, but must be ${safe}, because ${because}`,
    })),
  ];
}
