// Finds what lets a fence device pass every query, although a fencing would leave the node running or hit another one.
// Pure. Source: fence_action in fencing.py of the fence agents.
import { getOwn } from '../../../own-property.ts';
import { getAgentName, type Device } from '../device.ts';
import { listSwitchedMachines, nameMachineOption, switchesPower } from './shape.ts';

/** `safe`: a value without the hazard. `harmless`: the devices for which the value is safe. */
type OptionRule = Readonly<{
  option: string;
  unsafe: RegExp;
  safe: string;
  because: string;
  harmless?: (device: Device) => boolean;
}>;

const idleActions = /^(on|enable|status|monitor|list(-status)?|meta-?data|manpage|validate-all|diag)$/i;
const switchesNothing = 'that action succeeds without switching the machine off';

const rules: readonly OptionRule[] = [
  {
    option: 'method',
    unsafe: /^cycle$/i,
    safe: 'onoff',
    because: 'the agent reports a cycle as done while the machine may still run',
    // Google's agent waits for the end of its reset. No agent uses the method for the action `off`.
    harmless: (device) => getAgentName(device) === 'fence_gce' || device.attributes['pcmk_reboot_action'] === 'off',
  },
  {
    option: 'missing_as_off',
    unsafe: /^(1|yes|on|true)$/i,
    safe: '0',
    because: 'a machine that was renamed or has migrated counts as off',
    // A blade that is missing in its chassis has no power.
    harmless: (device) => /^fence_(bladecenter|hpblade|hds_cb)$/.test(getAgentName(device)),
  },
  { option: 'privlvl', unsafe: /^(user|callback)$/i, safe: 'operator', because: 'a lower level cannot switch power' },
  { option: 'pcmk_reboot_action', unsafe: idleActions, safe: 'reboot', because: switchesNothing },
  { option: 'pcmk_off_action', unsafe: idleActions, safe: 'off', because: switchesNothing },
];

export type UnsafeOption = Readonly<Record<'device' | 'option' | 'value' | 'safe' | 'because', string>>;

export function listUnsafeOptions(devices: readonly Device[]): readonly UnsafeOption[] {
  return devices.filter(switchesPower).flatMap((device) =>
    rules.flatMap(({ option, unsafe, safe, because, harmless }) => {
      const value = getOwn(device.attributes, option) ?? '';
      return unsafe.test(value) && harmless?.(device) !== true
        ? { device: device.id, option, value, safe, because }
        : [];
    }),
  );
}

/** A device that Pacemaker may use for a node. */
export type DeviceUse = Readonly<{ device: Device; node: string }>;

/** `device` and `option`: where the last of the nodes gets that machine. */
export type SharedMachine = Readonly<{
  machine: string;
  nodes: readonly string[];
  device: string;
  option: ReturnType<typeof nameMachineOption>;
}>;

/** Returns each machine that would be switched for more than one node. */
export function listSharedMachines(uses: readonly DeviceUse[]): readonly SharedMachine[] {
  const all = uses.flatMap((use) => listSwitchedMachines(use.device, use.node).map((machine) => ({ ...use, machine })));
  return [...Map.groupBy(all, ({ machine }) => machine)].flatMap(([machine, users]) => {
    const nodes = [...new Set(users.map(({ node }) => node))];
    const device = users.at(-1)?.device;
    if (device === undefined || nodes.length < 2) return [];
    return { machine, nodes, device: device.id, option: nameMachineOption(device) };
  });
}
