import { expect, it } from '@jest/globals';
import type { Fault } from '../../harness/simulation/schedule.ts';
import { simulate } from '../../harness/simulation/simulate.ts';

const faults: Fault[] = [
  { at: 30_000, kind: 'replication cut', node: 'a standby', how: 'in', ms: 1500 },
  { at: 31_400, kind: 'postmaster killed', node: 'the primary' },
];

/** Returns in how many of twenty schedules an acknowledged commit is lost. */
function countLosses(fetchesWal: boolean): number {
  const results = Array.from({ length: 20 }, (_, jitter) =>
    simulate({ seed: 1, jitter, mode: 'async', nodes: 2, faults, watcher: true, fetchesWal }),
  );
  expect(results.flatMap(({ violation }) => violation ?? [])).toEqual([]);
  return results.filter(({ counts }) => counts.lost > 0).length;
}

it('async: a crash loses the unsent commits only if the fetch is off', () => {
  expect(countLosses(false)).toBeGreaterThan(15);
  expect(countLosses(true)).toBe(0);
});
