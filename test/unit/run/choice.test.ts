import { expect, test } from '@jest/globals';
import type { Level } from '../../harness/suite/entry.ts';
import {
  chooseDefaultParts,
  listDueInGate,
  makeJobs,
  makeRecordedJobs,
  orderRollingRun,
  type Job,
} from '../../tools/run/choice.ts';
import { findPart } from '../../tools/run/command-line.ts';
import { estimateSeconds } from '../../tools/run/lanes.ts';
import { parts } from '../../tools/run/parts.ts';
import { formatResults, parseResults, type Result } from '../../tools/run/results.ts';

const [before, since] = ['2027-01-01T00:00:00Z', '2027-02-01T00:00:00Z'];
const passed: Result = { part: 'wal', name: 'a', verdict: 'passed', commit: 'now', at: since, seed: 1, seconds: 60 };

const aCase = (name: string, level: Level, last?: Partial<Result>) => ({
  name,
  level,
  part: findPart(name.replace(/ .*/, '')),
  last: last && { ...passed, ...last },
});

const summarize = (jobs: readonly Job[]) => jobs.map(({ cases, seed }) => [cases.map(({ name }) => name).join(), seed]);
const gate = { since, isPresent: (commit: string) => commit === 'now' };

test.each<[Level, Partial<Result> | undefined, boolean]>([
  ['release', undefined, true],
  ['release', { at: before }, true],
  ['release', { verdict: 'skipped' }, true],
  ['release', { commit: 'before a repair' }, false],
  ['default', { commit: 'before a repair' }, true],
  ['default', {}, false],
  ['full', undefined, false],
  ['full', { at: before }, false],
  ['full', { at: before, verdict: 'failed' }, true],
])('a case of the level %s with the result %j is due in the gate: %s', (level, last, isDue) => {
  expect(listDueInGate([aCase('wal', level, last)], gate)).toHaveLength(Number(isDue));
});

test('a failure repeats its suite with its seed, and no other suite', () => {
  const all = [
    aCase('wal a', 'release', {}),
    aCase('wal b', 'release', { verdict: 'failed', seed: 7 }),
    aCase('feed', 'release', {}),
  ];
  expect(summarize(makeRecordedJobs(listDueInGate(all, gate)))).toEqual([['wal a,wal b', 7]]);
});

test('the rolling run plays each failure with its seed, then the unplayed cases, then the oldest', () => {
  const all = [
    aCase('wal new', 'full', {}),
    aCase('wal old', 'release', { at: before }),
    aCase('wal always', 'default'),
    aCase('wal never', 'full'),
    aCase('wal skipped', 'full', { verdict: 'skipped' }),
    aCase('feed a', 'full', { verdict: 'failed', seed: 7 }),
    aCase('feed b', 'full', { verdict: 'failed', seed: 8 }),
  ];
  expect(summarize(orderRollingRun(all))).toEqual([
    ['feed a', 7],
    ['feed b', 8],
    ['wal never,wal skipped', undefined],
    ['wal old', undefined],
    ['wal new', undefined],
  ]);
});

test('successive commits play each journey once', () => {
  const journeys = parts.filter(({ inDefaultRun }) => inDefaultRun === 'in turn');
  expect(journeys.flatMap((_, seed) => chooseDefaultParts(journeys, seed))).toEqual(journeys);
});

test('the expected duration adds the suites of one testbed, and not those beside them', () => {
  expect(estimateSeconds(makeJobs(['region', 'verify', 'wal'].map((name) => aCase(name, 'full', {}))))).toBe(120);
});

test('the file keeps the gate and the last result of each case, and a conflict in it is refused', () => {
  const open = { part: 'gate', state: 'open', commit: 'now', at: since } as const;
  const text = formatResults({ gate: open, cases: [{ ...passed, verdict: 'failed' }, passed] });
  expect(parseResults(text)).toEqual({ gate: open, cases: [passed] });
  expect(() => parseResults(`${text}=======\n`)).toThrow('has a line that is no result: =======');
});
