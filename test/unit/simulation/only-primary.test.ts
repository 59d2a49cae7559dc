import { expect, it } from '@jest/globals';
import type { Fault } from '../../harness/simulation/schedule.ts';
import { play, serves } from './play.ts';

it.each(['sync', 'async'] as const)(
  '%s: a crashed primary that no node may replace serves again before failure-timeout',
  (mode) => {
    const faults: Fault[] = [
      { at: 20_000, kind: 'clean shutdown', node: 'a standby', ms: 150_000 },
      { at: 100_000, kind: 'postmaster killed', node: 'the primary' },
    ];
    const [before, after] = play({ mode, nodes: 2, faults })(serves);
    expect(after?.node).toBe(before?.node);
    expect(after?.seconds).toBeLessThan(130);
  },
);

it.each(['sync', 'async'] as const)('%s: the start of the former primary does not delay that restart', (mode) => {
  const first: Fault = { at: 60_000, kind: 'postmaster killed', node: 'the primary' };
  const start = play({ mode, nodes: 2, faults: [first] })('has start done').find(({ seconds }) => seconds > 60);
  const seconds = start?.seconds ?? NaN;
  const faults = [first, { ...first, at: Math.round(seconds * 1000) - 100 }];
  const next = play({ mode, nodes: 2, faults })(serves).find((event) => event.seconds > seconds);
  expect(next?.seconds).toBeLessThan(seconds + 20);
});
