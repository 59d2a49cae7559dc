// Compares the fence devices with the region file: their placement, their options, their secrets and their levels.
import { getOwn } from '../../../lib/own-property.ts';
import type { Configuration } from '../../../lib/pacemaker/cib/configuration.ts';
import type { Values } from '../../../lib/pacemaker/cib/element.ts';
import { listNodePlugs, findHostArgument, findFixedMachine } from '../../../lib/pacemaker/fencing/device.ts';
import { parseHostMap } from '../../../lib/pacemaker/fencing/host-map.ts';
import type { PlacedDevice } from '../../../lib/pacemaker/fencing/setup.ts';
import { isSameNode } from '../../../lib/pacemaker/node-name.ts';
import type { CibEditor } from '../../../lib/pacemaker/pcs.ts';
import type { FencingLevel } from '../../../region/inventory/fence-devices.ts';
import { digestSecrets } from '../../../region/inventory/fence-secrets.ts';
import type { RegionContext } from '../../context.ts';
import type { DesiredConfiguration } from './desired-configuration.ts';
import { findNvpairDifferences, type CibDifference } from './difference.ts';

/** Finds the fence devices that Pacemaker would not use, because they are disabled or banned. */
export function findFencePlacementDifferences({ resources }: DesiredConfiguration, { fenceSetup }: Configuration) {
  const { devices = [], nodes = [] } = fenceSetup ?? {};
  return devices
    .filter((device) => resources.some(({ id }) => id === device.id))
    .flatMap((device) => [...findDisabling(device), ...findHarmfulBans(device, nodes)]);
}

function findDisabling({ id, disabled }: PlacedDevice) {
  const commands = (pcs: CibEditor) => [pcs.enableDevice(id)];
  return disabled ? [{ descriptions: [`fence device ${id} is disabled`], commands }] : [];
}

/**
 * A device may be banned from the only node that it fences. A constraint that also names other resources is the
 * administrator's, so it is only reported.
 */
function findHarmfulBans(device: PlacedDevice, nodes: readonly string[]) {
  const harmful = Object.entries(device.bans).filter(([from]) =>
    nodes.some((target) => target !== from && listNodePlugs(device, target).length > 0),
  );
  if (harmful.length === 0) return [];
  const own = new Set(harmful.flatMap(([, ids]) => ids).filter((id) => device.ownConstraints.includes(id)));
  return [
    {
      descriptions: harmful.map(
        ([from, ids]) =>
          `fence device ${device.id} is banned from ${from} by ${ids.join(', ') || 'symmetric-cluster=false'}`,
      ),
      commands: (pcs: CibEditor) => [...own].map(pcs.removeConstraint),
    },
  ];
}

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
  const argument = findHostArgument(device);
  const fixed = findFixedMachine(device);
  if (argument === undefined || fixed === undefined) return {};
  const agrees = [...parseHostMap(map).values()].every((machine) => machine === fixed);
  return agrees ? {} : { [argument]: '', pcmk_host_argument: '' };
}

/**
 * Pacemaker's fencer reads a secret option once, and keeps it until the configuration changes. So each new secret must
 * change the CIB.
 */
export function findFenceSecretDifferences({ spec, passwords }: RegionContext, found: Configuration): CibDifference[] {
  return Object.entries(passwords.fenceOptions ?? {}).flatMap(([id, secrets]) => {
    const wanted = { 'cfha-digest': digestSecrets(secrets, `${spec.region}/${id}`) };
    return findNvpairDifferences(
      `resource ${id}: meta`,
      [wanted, getOwn(found.resources, id)?.meta ?? {}],
      (pcs, pairs) => pcs.deviceMeta(id, pairs),
    );
  });
}

/**
 * Compares one fencing level of a node with the region file. A level with the wrong devices is removed before the
 * correct level is added.
 */
export function findFencingLevelDifferences(
  { target, index, devices }: FencingLevel,
  found: Configuration,
): CibDifference[] {
  const there = found.levels.find((level) => isSameNode(level.target, target) && level.index === index);
  if (there?.devices === devices) return [];
  return [
    {
      descriptions: [`fencing level ${index} of ${target} is ${there?.devices ?? 'not set'}, not ${devices}`],
      commands: (pcs) => [
        ...(there === undefined ? [] : [pcs.removeLevel(index, target)]),
        pcs.addLevel(index, target, devices.split(',')),
      ],
    },
  ];
}
