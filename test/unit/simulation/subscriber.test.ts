// A subscriber outside a simulated region: with one rule switched off, it is lost in a schedule in which the agent's
// rules keep it.
import { expect, it } from '@jest/globals';
import type { Variant } from '../../harness/simulation/agent/rules.ts';
import { rules } from '../../harness/simulation/invariants.ts';
import { scheduleOf } from '../../harness/simulation/schedule.ts';
import { simulate } from '../../harness/simulation/simulate.ts';

function isBroken(seed: number, variant: Variant, rule: string): boolean {
  return simulate(scheduleOf(seed, { subscriber: true }), { variant }).violation?.rule === rule;
}

it.each([
  ['sends-at-once', rules.ahead],
  ['keeps-namesakes', rules.stuck],
  ['waits-for-all', rules.waits],
] as const)('a primary that %s breaks a rule, and the agent does not', (variant, rule) => {
  const seeds = Array.from({ length: 1000 }, (_, n) => n + 1);
  const found = seeds.find((seed) => isBroken(seed, variant, rule));
  expect(found).toBeDefined();
  expect(simulate(scheduleOf(found ?? 0, { subscriber: true })).violation).toBeUndefined();
});
