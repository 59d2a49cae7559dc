import { expect, test } from '@jest/globals';
import { chooseCases, type Entry } from '../../harness/suite/entry.ts';
import { readOptions } from '../../harness/suite/options.ts';

const cases: readonly Entry[] = [
  { name: 'always', level: 'default' },
  { name: 'single', level: 'release', labels: ['data-safety'] },
  { name: 'soak', level: 'bench' },
  ...['step 1', 'step 2', 'step 3'].map((name) => ({ name, level: 'full' as const, chain: 'steps' })),
];

const choose = (...argv: readonly string[]) => chooseCases(cases, readOptions(argv)).map(({ name }) => name);

test.each([
  [['--timed'], cases.map(({ name }) => name)],
  [
    ['--case', 'alw', '--case', 'single'],
    ['always', 'single'],
  ],
  [['--label', 'data-safety'], ['single']],
  [
    ['--case', 'step 2'],
    ['step 1', 'step 2'],
  ],
  [['--case', 'soak'], []],
  [
    ['--level', 'release'],
    ['always', 'single'],
  ],
])('%j chooses %j', (argv, names) => {
  expect(choose(...argv)).toEqual(names);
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
