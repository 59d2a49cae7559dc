import { describe, expect, it } from '@jest/globals';
import { switchover } from '../../suites/endurance/events/commands.ts';
import { crash } from '../../suites/endurance/events/faults.ts';
import { judgeErrors, listErrors } from '../../suites/endurance/judges/logs.ts';
import { judgePiles } from '../../suites/endurance/judges/piles.ts';
import { judgeLoss, judgeSlots, judgeWait } from '../../suites/endurance/judges/writes.ts';
import type { Report } from '../../harness/testbed/client/gaps.ts';

const report = (figures: Partial<Report>) => ({ missing: 0, longestOwnGap: 0, ...figures }) as Report;
const promising = (loss: string) => [
  { node: 'db1', beganMs: 0, endedMs: 0, code: 0, text: `Lost on a failure now:  ${loss}\nTo do:  nothing` },
];

describe('the judge of writes', () => {
  const young = new Map([['crash', 2]] as const);

  it('accepts a crash that costs a few times as much as in the young region, but not a minute', () => {
    expect(judgeWait(crash, report({ longestOwnGap: 9 }), young)).toEqual([]);
    expect(judgeWait(crash, report({ longestOwnGap: 70 }), young)).toEqual([
      'the client has waited 70.0 s, but 2.0 s in the young region',
    ]);
  });

  it.each([
    [crash, 'nothing acknowledged', 1],
    [crash, 'the commits that are not yet replicated (now 8 kB)', 0],
    [switchover, 'the commits that are not yet replicated (now 8 kB)', 1],
  ])('allows a loss only in a failure that the status has not called safe (%#)', (event, loss, problems) => {
    expect(judgeLoss(event, report({ missing: 3 }), promising(loss))).toHaveLength(problems);
  });

  it.each([
    [crash, false, 0],
    [crash, true, 1],
    [switchover, false, 1],
  ])('allows the loss of a slot only in a failure, and only without a copy (%#)', (event, hasCopy, problems) => {
    const text = 'Warning:  a failover has lost the replication slots subscriber [CHANGES_MISSED]';
    expect(judgeSlots(event, hasCopy, [{ node: 'db1', beganMs: 0, endedMs: 0, code: 3, text }])).toHaveLength(problems);
  });
});

describe('the judge of logs', () => {
  const calm = (segment: number) =>
    listErrors(
      `12:00:0${segment} [77] LOG:  checkpoint starting\n12:00:0${segment} [7${segment}] ERROR:  segment ${segment} is gone`,
    );

  it('finds an error that comes once in each calm, whatever its figures', () => {
    expect(judgeErrors([calm(1), calm(2), calm(3)])).toEqual(['a log repeats: ERROR:  segment N is gone']);
  });

  it('accepts an error that has ended, and one that came twice', () => {
    expect(judgeErrors([[...calm(1), ...calm(2), ...calm(3)], []])).toEqual([]);
    expect(judgeErrors([calm(1), [], calm(2)])).toEqual([]);
  });
});

it('the judge of piles names a constraint that neither role of the young region had', () => {
  const young = [new Map([['constraints', ['order']]]), new Map([['constraints', ['order']]])];
  expect(judgePiles(new Map([['constraints', ['order']]]), young)).toEqual([]);
  expect(judgePiles(new Map([['constraints', ['order', 'cli-ban']]]), young)).toEqual([
    'constraints pile up: 2, but 1 in the young region\ncli-ban',
  ]);
});
