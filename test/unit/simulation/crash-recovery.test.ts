import { expect, it } from '@jest/globals';
import { scheduleOf, type Fault } from '../../harness/simulation/schedule.ts';
import { simulate } from '../../harness/simulation/simulate.ts';

const crash = (ms: number): Fault => ({ at: 30_000, kind: 'long crash recovery', node: 'the primary', ms });
const standbyFault = { at: 31_000, node: 'a standby', ms: 100_000 } as const;
const noReboot: Fault = { at: 30_500, kind: 'fencing fails', ms: 100_000 };

it.each<[string, Fault[], number]>([
  ['yields to its standby after a few seconds', [crash(100_000)], 1],
  ['stays if it recovers sooner', [crash(3000)], 0],
  ['stays if its standby is lost meanwhile', [crash(100_000), { ...standbyFault, kind: 'power lost' }, noReboot], 0],
  ['stays if its standby is locked out meanwhile', [crash(100_000), { ...standbyFault, kind: 'agent locked out' }], 0],
])('a crashed primary %s', (_, faults, failovers) => {
  const { violation, counts } = simulate({ ...scheduleOf(1, { nodes: 2, mode: 'sync' }), faults });
  expect(violation).toBeUndefined();
  expect(counts).toMatchObject({ recoveriesTooLong: failovers, promotions: 1 + failovers });
});

it('drawn schedules reach RECOVERY_TOO_LONG', () => {
  const schedules = Array.from({ length: 20 }, (_, n) => scheduleOf(13 * n + 12));
  expect(schedules.some((schedule) => simulate(schedule).counts.recoveriesTooLong > 0)).toBe(true);
});
