import { describe, expect, it } from '@jest/globals';
import { scheduleOf, type Fault } from '../../harness/simulation/schedule.ts';
import { simulate } from '../../harness/simulation/simulate.ts';

const cut = (ms: number): Fault => ({ at: 35_000, kind: 'replication cut', node: 'a standby', how: 'both ways', ms });

describe.each(['agent locked out', 'connections used up'] as const)('a primary with its %s', (kind) => {
  it.each([
    ['records a standby as out that stays without a WAL receiver', 80_000, 1],
    ['keeps a standby that connects again in time', 26_000, 0],
  ])('%s', (_, ms, lostReceivers) => {
    const faults: Fault[] = [{ at: 30_000, kind, node: 'the primary', ms: 100_000 }, cut(ms)];
    const { violation, counts, story } = simulate(
      { ...scheduleOf(1, { nodes: 3, mode: 'async' }), faults },
      { told: true },
    );
    expect(violation).toBeUndefined();
    expect(story.join('\n')).toMatch(/set receiverLost[^]*delete receiverLost/);
    expect(counts).toMatchObject({ lostReceivers, promotions: 1 });
  });
});

it('drawn schedules reach the report of a lost WAL receiver', () => {
  const schedules = Array.from({ length: 20 }, (_, n) => scheduleOf(13 * n + 2, { mode: 'async' }));
  expect(schedules.some((schedule) => simulate(schedule).counts.lostReceivers > 0)).toBe(true);
});
