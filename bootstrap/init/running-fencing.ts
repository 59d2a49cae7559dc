// Derives the region-file key `fencing` from the fence devices of a running cluster.
import { isSecretName } from '../../lib/host/secrets/names.ts';
import type { NamedResource } from '../../lib/pacemaker/cib/configuration.ts';
import {
  findFixedMachine,
  findHostArgument,
  findMachine,
  getAgentName,
  type Device,
} from '../../lib/pacemaker/fencing/device.ts';
import { singleDeviceName } from '../../region/inventory/fence-devices.ts';
import { fencePasswordFile } from './present-passwords.ts';
import type { RunningCluster } from '../../region/cluster-facts.ts';

/**
 * Matches the options of a fence device that cfha sets itself or does not allow. The region file's `options` must not
 * contain them.
 */
const reservedOptionPattern =
  /^(passwd|password|passwd_script|password_script|action|plug|port|pcmk_host_(map|list|check))$/;

/**
 * Returns a note for each secret option that is left out of the region file. The password gets no note, because the
 * region file refers to a password file for it.
 */
export function listFencingNotes(fences: readonly NamedResource[]): string[] {
  return fences.flatMap(({ id, attributes }) =>
    Object.keys(attributes)
      .filter((name) => isSecretName(name) && !reservedOptionPattern.test(name))
      .map(
        (name) =>
          `The option ${name} of the fence device ${id} is a secret, so it is left out. Add it to the key secrets of the device, in fencing.devices.`,
      ),
  );
}

/**
 * Returns the value of the key `fencing`. A single device with the default id is described by the keys directly under
 * `fencing`. Any other devices are listed in `fencing.devices`.
 */
export function deriveFencingKeys(
  fences: readonly NamedResource[],
  { corosync, configuration: { levels, properties } }: Pick<RunningCluster, 'corosync' | 'configuration'>,
): object {
  const all = fences.map((one) => ({ ...one, pacemaker: properties['dc-version'] }));
  const [first, ...more] = all;
  const nodes = corosync.nodes.map(({ name }) => name);
  if (first === undefined) return deriveDeviceKeys(noDevice, nodes);
  if (more.length === 0 && first.id === singleDeviceName) return deriveDeviceKeys(first, nodes);
  const devices = all.map((one) => ({ name: one.id, ...deriveDeviceKeys(one, nodes) }));
  return {
    devices: devices.map((one, i) => {
      const level = levels.find((other) => other.devices.split(',').includes(one.name))?.index;
      // Without fencing levels, Pacemaker tries the devices of a node one after the other. Each further device of a
      // node therefore gets the next level.
      const earlier = devices
        .slice(0, i)
        .filter(({ hosts }) => Object.keys(hosts).some((node) => Object.hasOwn(one.hosts, node)));
      return { ...one, level: level === undefined ? earlier.length + 1 : Number(level) };
    }),
  };
}

const noDevice = { id: singleDeviceName, agent: '', attributes: {} };

function deriveDeviceKeys(device: Device, nodes: readonly string[]) {
  const served = nodes.filter((node) => findMachine(device, node) !== undefined);
  return {
    agent: getAgentName(device),
    options: Object.fromEntries(Object.entries(device.attributes).filter((option) => belongsInOptions(option, device))),
    password: { file: fencePasswordFile(device.id) },
    hosts: Object.fromEntries(
      (served.length > 0 ? served : nodes).map((node) => [node, findMachine(device, node) ?? node]),
    ),
  };
}

/** A machine that the device's own options name moves to `hosts`, so Pacemaker must pass it from then on. */
function belongsInOptions([name, value]: readonly [string, string], device: Device): boolean {
  if (name === 'pcmk_host_argument') return value.toLowerCase() !== 'none' || findFixedMachine(device) === undefined;
  return !reservedOptionPattern.test(name) && !isSecretName(name) && name !== findHostArgument(device);
}
