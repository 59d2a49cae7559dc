import { expect, it } from '@jest/globals';
import { judgeRows } from '../../harness/outages/application.ts';
import type { Answer } from '../../harness/outages/answer.ts';
import { judgeAnswers } from '../../suites/outages/campaign/truth.ts';
import { answerAt, type Said } from './answers.ts';

/** No commit from second 100 to 199. */
const attempts = Array.from({ length: 300 }, (_, second) => ({
  beganMs: second * 1000,
  endedMs: second * 1000 + 10,
  committed: second < 100 || second >= 200,
}));

const judge = (...answers: readonly Answer[]) => judgeAnswers({ answers, attempts }).map((line) => line.split(':')[0]);

it.each<[number, Said, string[]]>([
  [50, { code: 0 }, []],
  [109, {}, []],
  [110, {}, ['false green']],
  [198, {}, ['false green']],
  [199, {}, []],
  [150, { writable: 'no: there is no primary' }, []],
  [209, { writable: 'reads only' }, []],
  [210, { writable: 'reads only' }, ['false red']],
  [50, { writable: 'unknown: no quorum' }, []],
  [50, { failover: 'unknown: not measured', code: 0 }, ['exit code 0 without two answers "yes"']],
  [50, { todo: 'repair on db1 (cfha explain BUG)' }, ['a fault is called a bug']],
  [50, { failover: 'no: the second site is the primary, and db1 is never promoted automatically', code: 3 }, []],
  [50, { code: 124 }, ['the status hangs']],
])('judges the answer at second %d: %j', (second, said, verdicts) => {
  expect(judge(answerAt(second, said))).toEqual(verdicts);
});

it('finds an endless wait, also if its words change', () => {
  const [first, last] = [answerAt(20, { todo: 'wait: fencing' }), answerAt(210, { todo: 'wait: election' })];
  expect(judge(first, answerAt(50, {}, 'db2'), last)).toEqual(['endless wait']);
  expect(judge(first, answerAt(50), last)).toEqual([]);
});

it('misses only rows that were acknowledged', () => {
  const around = attempts.slice(98, 102);
  expect(judgeRows(around, new Set([98_000, 99_000]))).toEqual([]);
  expect(judgeRows(around, new Set([98_000, 100_000]))).toEqual(['acknowledged rows are lost: 1']);
});
