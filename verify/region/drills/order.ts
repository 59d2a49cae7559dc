// All drills of a region in the order in which they run. Harmless drills come first, and the drill `fence` precedes
// those that rely on fencing.
import type { RegionDrill } from '../drill.ts';
import { serverFailureDrills } from './failures.ts';
import { hostLossDrill } from './host.ts';
import { nodeFailureDrills } from './machines.ts';
import { networkDiskAndLoadDrills } from './network.ts';
import { plannedDrills } from './planned.ts';
import { transfersDrill } from './transfers.ts';

const drillOrder = [
  'replication',
  'archive',
  'switchover',
  'vip',
  'standby',
  'fence',
  'stop',
  'crash',
  'agent',
  'power',
  'reboot',
  'partition',
  'fence-unreachable',
  'host',
  'freeze',
  'restart',
  'disk',
  'load',
  'transfers',
  'panic',
] as const;

const drillPositions: ReadonlyMap<string, number> = new Map(drillOrder.map((name, place) => [name, place]));

/** Returns the position of a drill in `drillOrder`. A drill that is not in the list runs last. */
const findDrillPosition = ({ name }: RegionDrill): number => drillPositions.get(name) ?? drillOrder.length;

export const regionDrills: readonly RegionDrill[] = [
  ...plannedDrills,
  ...serverFailureDrills,
  ...nodeFailureDrills,
  ...networkDiskAndLoadDrills,
  hostLossDrill,
  transfersDrill,
].sort((one, other) => findDrillPosition(one) - findDrillPosition(other));

/**
 * Returns a warning if some of these drills can take a node down, and the drill `fence` is not among them; otherwise
 * undefined. Only that drill tests whether `pcmk_host_map` names the right machines.
 */
export function findUntestedFencingWarning(drills: readonly RegionDrill[]): string | undefined {
  const names = drills.filter(({ losesNode }) => losesNode === true).map(({ name }) => name);
  if (names.length === 0 || names.includes('fence')) return undefined;
  return `${names.join(', ')} will use fencing that this run does not test first. With a wrong pcmk_host_map, all nodes can lose power. Add fence to --only, unless that drill has passed since the last change of fencing`;
}
