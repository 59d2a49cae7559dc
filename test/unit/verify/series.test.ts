import { expect, test } from '@jest/globals';
import { runDrills, selectDrills } from '../../../verify/drills/series.ts';
import type { SystemUnderTest } from '../../../verify/drills/system.ts';
import type { RegionDrill, RegionBaseline, NodeState } from '../../../verify/region/drill.ts';
import { regionDrills } from '../../../verify/region/drills/order.ts';

/** The primary is a container, so the drill `panic` is refused before it touches the region. */
const first = { primary: 'db1', containers: { db1: 'lxc' } } as unknown as RegionBaseline;
const system = {
  context: { isInterrupted: () => false },
  waitUntilHealthy: () => Promise.resolve(first),
} as SystemUnderTest<RegionBaseline, NodeState>;

test.each([
  ['is skipped among all drills', [], 'refused'],
  ['fails the run if it was named', ['panic'], 'not played'],
])('an impossible drill %s', async (_name, only, verdict) => {
  const drills = (selectDrills(regionDrills, only) as readonly RegionDrill[]).filter(({ name }) => name === 'panic');
  const series = { first, limits: { maxGapSeconds: undefined, noLoss: false }, progress: () => undefined };
  expect(await runDrills(drills, system, series)).toMatchObject([{ verdict }]);
});
