import { expect, it } from '@jest/globals';
import { rules } from '../../harness/simulation/invariants.ts';
import { scheduleOf, type Fault } from '../../harness/simulation/schedule.ts';
import { simulate } from '../../harness/simulation/simulate.ts';
import { play } from './play.ts';

it.each(['sync', 'quorum', 'any2'] as const)(
  '%s, without the agent’s config_file: no standby is promoted without the commits that did not wait for it',
  (mode) => {
    for (const at of [35_000, 40_000, 45_000, 50_000]) {
      const faults: Fault[] = [
        { at: 20_000, kind: 'replication cut', node: 'the primary', how: 'both ways', ms: 60_000 },
        { at, kind: 'include lines lost', node: 'the primary' },
        { at: at + 12_000, kind: 'power lost', node: 'the primary', ms: 40_000 },
      ];
      expect(play({ mode, nodes: 3, faults, unguarded: true })('restore include lines')).toHaveLength(1);
    }
  },
);

it.each(['sync', 'quorum', 'any2'] as const)(
  '%s: only the agent’s config_file saves the commits of a primary that dies just after a reload without the lines',
  (mode) => {
    const faults: Fault[] = [
      { at: 40_000, kind: 'replication cut', node: 'the primary', how: 'both ways', ms: 5000 },
      { at: 40_000, kind: 'include lines lost', node: 'the primary' },
      { at: 41_000, kind: 'power lost', node: 'the primary', ms: 40_000 },
    ];
    const schedule = { seed: 1, jitter: 1, mode, nodes: 3, faults } as const;
    expect(simulate({ ...schedule, unguarded: true }).violation?.rule).toBe(rules.lost);
    expect(simulate(schedule).violation).toBeUndefined();
  },
);

it('a program starts to rewrite postgresql.conf just after the agent’s reload (seed 408461700)', () => {
  const schedule = scheduleOf(408_461_700);
  expect(simulate({ ...schedule, unguarded: true }).violation?.rule).toBe(rules.lost);
  expect(simulate(schedule).violation).toBeUndefined();
});
