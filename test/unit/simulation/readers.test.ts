import { expect, it } from '@jest/globals';
import { rules } from '../../harness/simulation/invariants.ts';
import { scheduleOf } from '../../harness/simulation/schedule.ts';
import { simulate } from '../../harness/simulation/simulate.ts';

it.each(['sync', 'quorum', 'async'] as const)(
  'rules without roles misuse a reader in mode %s, and the agent does not',
  (mode) => {
    const found = Array.from({ length: 500 }, (_, seed) => scheduleOf(seed, { readers: true, nodes: 3, mode })).find(
      (schedule) =>
        schedule.reader === true && simulate(schedule, { variant: 'no-roles' }).violation?.rule === rules.reader,
    );
    expect(found).toBeDefined();
    expect(found && simulate(found).violation).toBeUndefined();
  },
);
