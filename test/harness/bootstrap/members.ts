// Chooses the members of a region, and finds its primary.
import { parse, stringify } from 'yaml';
import { primaryOf } from '../region/seen.ts';
import { withRegionFile, type Stage } from '../region/stage.ts';
import { addressOf } from '../testbed/layout.ts';
import { waitUntil } from '../waiting.ts';

type Keys = Readonly<{ fencing: { hosts: Readonly<Record<string, string>> } }>;

/** `all`: the stage of the whole testbed. */
export function selectMembers(
  all: Stage,
  nodes: Stage['nodes'],
  findAddress: (node: string) => string = addressOf,
): Stage {
  const keys = parse(all.region.text) as Keys;
  const hosts = Object.fromEntries(Object.entries(keys.fencing.hosts).filter(([node]) => nodes.includes(node)));
  const text = stringify({
    ...keys,
    nodes: nodes.map((name) => ({ name, address: findAddress(name) })),
    fencing: { ...keys.fencing, hosts },
  });
  return { ...withRegionFile(all, `${nodes.join('-')}.yaml`, text), nodes };
}

export const findPrimary = (stage: Stage): Promise<string> =>
  waitUntil('a primary', () => stage.look().then((seen) => seen && primaryOf(seen)), 300);
