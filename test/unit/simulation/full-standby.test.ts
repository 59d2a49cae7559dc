import { expect, it } from '@jest/globals';
import type { Fault } from '../../harness/simulation/schedule.ts';
import { play, serves } from './play.ts';

it.each([
  ['sync', 2],
  ['async', 2],
  ['async', 3],
  ['quorum', 3],
] as const)('%s, %i nodes: used-up connections do not delay a failover', (mode, nodes) => {
  const leaks = Array.from({ length: nodes }, (_, node): Fault => ({
    at: 30_000,
    kind: 'connections used up',
    node,
    ms: 100_000,
  }));
  const find = play({
    mode,
    nodes,
    faults: [...leaks, { at: 50_000, kind: 'power lost', node: 'the primary', ms: 90_000 }],
  });
  expect(find('end sessions')[0]?.seconds).toBeGreaterThan(50);
  expect(find(serves)[1]?.seconds).toBeLessThan(75);
});
