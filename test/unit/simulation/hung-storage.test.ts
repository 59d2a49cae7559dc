import { expect, it } from '@jest/globals';
import { scheduleOf, type Fault, type Target } from '../../harness/simulation/schedule.ts';
import { simulate } from '../../harness/simulation/simulate.ts';

const hang = (node: Target, ms: number): Fault => ({ at: 30_000, kind: 'storage hangs', node, ms });

it.each([
  ['the primary’s storage hangs', [hang('the primary', 60_000)], 1],
  ['it hangs briefly', [hang('the primary', 12_000)], 0],
  ['both hang, and the standby’s returns first', [hang('the primary', 60_000), hang('a standby', 50_000)], 0],
])('fences as needed if %s', (_, faults, fencings) => {
  const { violation, counts } = simulate({ ...scheduleOf(1, { nodes: 2, mode: 'sync' }), faults });
  expect({ violation, fencings: counts.fencings }).toEqual({ violation: undefined, fencings });
});
