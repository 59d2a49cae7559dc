import { expect, test } from '@jest/globals';
import { chooseCases, takeSample, type Entry } from '../../harness/suite/entry.ts';
import { readOptions } from '../../harness/suite/options.ts';

const cases: readonly Entry[] = [
  { name: 'always', level: 'default' },
  { name: 'drawn 1', level: 'sampled', group: 'drawn' },
  { name: 'drawn 2', level: 'sampled', group: 'drawn' },
  { name: 'single', level: 'sampled', labels: ['data-safety'] },
  ...['step 1', 'step 2', 'step 3'].map((name) => ({ name, level: 'full' as const, chain: 'steps' })),
];

const choose = (...argv: readonly string[]) => chooseCases(cases, readOptions(argv)).map(({ name }) => name);

test.each([
  [[], cases.map(({ name }) => name)],
  [
    ['--case', 'alw', '--case', 'single'],
    ['always', 'single'],
  ],
  [['--label', 'data-safety'], ['single']],
  [
    ['--case', 'step 2'],
    ['step 1', 'step 2'],
  ],
  [['--case', 'step', '--core'], []],
])('%j chooses %j', (argv, names) => {
  expect(choose(...argv)).toEqual(names);
});

test('a default run has the default cases, and one whole group after the other', () => {
  const runs = ['1', '2'].map((sample) => choose('--level', 'default', '--sample', sample).join());
  expect(runs.toSorted()).toEqual(['always,drawn 1,drawn 2', 'always,single']);
});

test.each([1, 3, 7, 50])('successive samples of %i cover all names, from any commit on', (size) => {
  const names = Array.from({ length: 20 }, (_, n) => `case ${n}`);
  const samples = Array.from({ length: Math.ceil(20 / size) }, (_, n) => takeSample(names, size, 1234 + n));
  expect(new Set(samples.flat())).toEqual(new Set(names));
  expect(new Set(samples.map(({ length }) => length))).toEqual(new Set([Math.min(size, 20)]));
});

test('two cases with one name are refused, because one result would count for both', () => {
  expect(() => chooseCases([...cases, ...cases], readOptions([]))).toThrow('two tests have the name "always"');
});

test('a wrong option is refused', () => {
  expect(() => readOptions(['--seed', 'x'])).toThrow('--seed x: expected a positive number');
  expect(() => readOptions(['--label', 'x'])).toThrow('--label x: expected one of data-safety');
  expect(() => readOptions(['--lines'])).toThrow('--lines');
  expect(readOptions(['--lines'], ['lines', 'paths']).flags).toEqual(['lines']);
});
