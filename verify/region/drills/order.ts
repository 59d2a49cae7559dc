// All drills of a region in the order in which they are played: harmless ones first, and fencing before the drills that rely on it.
import type { RegionDrill } from '../drill.ts';
import { serverFailureDrills } from './failures.ts';
import { nodeFailureDrills } from './machines.ts';
import { networkDrills } from './network.ts';
import { plannedDrills } from './planned.ts';

// prettier-ignore
const playOrder = [
  'replication', 'archive', 'switchover', 'vip', 'standby', 'fence', 'stop', 'crash', 'agent', 'power', 'reboot',
  'partition', 'fence-unreachable', 'freeze', 'restart', 'disk', 'load', 'panic',
] as const;

const playPositions: ReadonlyMap<string, number> = new Map(playOrder.map((name, place) => [name, place]));

/** Returns the position of a drill in `playOrder`. A drill that is not in the list is played last. */
const findPlayPosition = ({ name }: RegionDrill): number => playPositions.get(name) ?? playOrder.length;

export const regionDrills: readonly RegionDrill[] = [
  ...plannedDrills,
  ...serverFailureDrills,
  ...nodeFailureDrills,
  ...networkDrills,
].sort((one, other) => findPlayPosition(one) - findPlayPosition(other));

/** Returns the drills with these names, in the order in which they are played; all drills if there are no names. */
export function selectRegionDrills(names: readonly string[]): readonly RegionDrill[] | { readonly unknown: string } {
  const unknown = names.find((name) => !regionDrills.some((drill) => drill.name === name));
  if (unknown !== undefined) return { unknown };
  if (names.length === 0) return regionDrills;
  return regionDrills.filter(({ name }) => names.includes(name)).map((drill) => ({ ...drill, isRequired: true }));
}
