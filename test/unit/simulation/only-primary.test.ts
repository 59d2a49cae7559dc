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
