import { expect, test } from '@jest/globals';
import type { Label, Level } from '../../harness/suite/entry.ts';
import {
  chooseDefaultParts,
  listDueInGate,
  makeJobs,
  makeRecordedJobs,
  orderRollingRun,
  type Job,
} from '../../tools/run/choice.ts';
import { findPart } from '../../tools/run/command-line.ts';
import { isCounted } from '../../tools/run/expiry.ts';
import { estimateSeconds } from '../../tools/run/lanes.ts';
import { parts } from '../../tools/run/parts.ts';
import { formatResults, parseResults, type Result } from '../../tools/run/results.ts';

const [before, since] = ['2027-01-01T00:00:00Z', '2027-02-01T00:00:00Z'];
const passed: Result = { part: 'wal', name: 'a', verdict: 'passed', commit: 'now', at: since, seed: 1, seconds: 60 };

const candidate = {
  since,
  isSameBuild: (commit: string) => ['now', 'before a change of a test'].includes(commit),
  isSameCheckout: (commit: string) => commit === 'now',
};

function aCase(title: string, level: Level, result?: Partial<Result>, labels: readonly Label[] = []) {
  const [part = '', ...words] = title.split(' ');
  const entry = { name: words.join(' '), level, labels };
  const last = result && { ...passed, ...result };
  return {
    ...entry,
    part: findPart(part),
    last,
    counted: last && isCounted(entry, last, candidate) ? last : undefined,
  };
}

const summarize = (jobs: readonly Job[]) =>
  jobs.map(({ part, cases, seed }) => [`${part.name} ${cases.map(({ name }) => name).join()}`, seed]);

test.each<[Level, readonly Label[], Partial<Result> | undefined, boolean]>([
  ['release', [], undefined, true],
  ['release', [], { at: before }, true],
  ['release', [], { verdict: 'skipped' }, true],
  ['release', [], { commit: 'before a repair' }, false],
  ['release', ['data-safety'], { commit: 'before a repair' }, true],
  ['release', ['security'], { commit: 'before a repair' }, true],
  ['release', ['data-safety'], { commit: 'before a change of a test' }, false],
  ['release', ['data-safety'], { at: before }, true],
  ['default', [], { commit: 'before a change of a test' }, true],
  ['default', [], {}, false],
  ['full', [], undefined, false],
  ['full', [], { at: before }, false],
  ['full', ['data-safety'], { commit: 'before a repair', verdict: 'failed' }, true],
])('a case of the level %s with the labels %j and the result %j is due: %s', (level, labels, last, isDue) => {
  expect(listDueInGate([aCase('wal a', level, last, labels)])).toHaveLength(Number(isDue));
});

test('a failure is repeated with its seed', () => {
  const all = [
    aCase('wal a', 'release', {}),
    aCase('wal b', 'release', { verdict: 'failed', seed: 7 }),
    aCase('feed a', 'release', {}),
  ];
  expect(summarize(makeRecordedJobs(listDueInGate(all)))).toEqual([['wal b', 7]]);
});

test('the rolling run plays each failure with its seed, then lacking proofs, the unplayed cases, and the oldest', () => {
  const all = [
    aCase('wal new', 'full', {}),
    aCase('wal old', 'release', { at: before }),
    aCase('wal always', 'default'),
    aCase('wal never', 'full'),
    aCase('wal skipped', 'full', { verdict: 'skipped' }),
    aCase('fencing libvirt: from cfha init', 'full', { commit: 'before a repair' }, ['data-safety']),
    aCase('feed a', 'full', { verdict: 'failed', seed: 7 }),
    aCase('feed b', 'full', { verdict: 'failed', seed: 8 }),
  ];
  expect(summarize(orderRollingRun(all))).toEqual([
    ['feed a', 7],
    ['feed b', 8],
    ['fencing libvirt: from cfha init', undefined],
    ['wal never,skipped', undefined],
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

test('the file keeps the last result of each case, with the reason of a skip, and a conflict in it is refused', () => {
  const skipped: Result = { ...passed, name: 'b', verdict: 'skipped', reason: 'no KVM\non this machine' };
  const text = formatResults([skipped, passed, { ...passed, verdict: 'failed', at: before }]);
  expect(parseResults(text)).toEqual([passed, { ...skipped, reason: 'no KVM on this machine' }]);
  expect(() => parseResults(`${text}=======\n`)).toThrow('has a line that is no result: =======');
});
