// Finds the options of a fence device in the CIB that would defeat the region file.
import type { Values } from '../../../lib/pacemaker/cib/element.ts';
import { findFixedMachine, findHostArgument } from '../../../lib/pacemaker/fencing/device.ts';
import { parseHostMap } from '../../../lib/pacemaker/fencing/host-map.ts';

/**
 * Returns an empty value for the options that must not stay on a fence device. The password options are removed in
 * favour of `password_script`, because every user of a node could read a password in the CIB. `pcmk_reboot_action=off`
 * leaves a fenced machine switched off. That option is removed unless the region file requires it, as
 * `fencing.power_on: watcher` does. Otherwise nothing would switch the machine on again.
 */
export function listFenceOptionsToRemove(wanted: Values, found: Values): Values {
  return {
    ...(wanted['password_script'] === undefined ? {} : { password: '', passwd: '', passwd_script: '' }),
    ...(wanted['pcmk_reboot_action'] === undefined ? { pcmk_reboot_action: '' } : {}),
    ...listOverridingOptions(wanted, found),
  };
}

/**
 * A device that was built by hand may name its machine itself, as in `plug=vm1`. That name would hide another one in
 * the host map.
 */
function listOverridingOptions({ pcmk_host_map: map = '' }: Values, found: Values): Values {
  const device = { attributes: found };
  const [argument, fixed] = [findHostArgument(device), findFixedMachine(device)];
  if (argument === undefined || fixed === undefined) return {};
  const agrees = [...parseHostMap(map).values()].every((machine) => machine === fixed);
  return agrees ? {} : { [argument]: '', pcmk_host_argument: '' };
}
