// Finds the fence devices of a region file that Pacemaker would not use, because they are disabled or banned.
import type { Configuration } from '../../../lib/pacemaker/cib/configuration.ts';
import { listNodePlugs } from '../../../lib/pacemaker/fencing/device.ts';
import type { PlacedDevice } from '../../../lib/pacemaker/fencing/setup.ts';
import type { CibEditor } from '../../../lib/pacemaker/pcs.ts';
import type { DesiredConfiguration } from './desired-configuration.ts';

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
