import { expect, it } from '@jest/globals';
import type { Fault } from '../../harness/simulation/schedule.ts';
import { play } from './play.ts';

it.each(['sync', 'quorum', 'any2'] as const)(
  '%s: no standby is promoted without the commits that did not wait for it',
  (mode) => {
    for (const at of [35_000, 40_000, 45_000, 50_000]) {
      const faults: Fault[] = [
        { at: 20_000, kind: 'replication cut', node: 'the primary', how: 'both ways', ms: 60_000 },
        { at, kind: 'include lines lost', node: 'the primary' },
        { at: at + 12_000, kind: 'power lost', node: 'the primary', ms: 40_000 },
      ];
      expect(play({ mode, nodes: 3, faults })('restore include lines')).toHaveLength(1);
    }
  },
);
