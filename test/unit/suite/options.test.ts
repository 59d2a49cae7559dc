import { describe, expect, test } from '@jest/globals';
import { playAll, playCase, type Case } from '../../harness/suite/case.ts';
import { chooseCases, readOptions } from '../../harness/suite/options.ts';

const cases: readonly Case<number>[] = [
  { name: 'one and two', core: true, play: () => Promise.resolve() },
  { name: 'two is wrong', core: false, play: () => Promise.resolve(['it is wrong']) },
  { name: 'three throws', core: false, play: (): Promise<void> => Promise.reject(new Error('it throws')) },
];

const namesOf = (...argv: readonly string[]): readonly string[] =>
  chooseCases(cases, readOptions(argv)).map(({ name }) => name);

describe('the options of a suite', () => {
  test('--core and --case choose tests, together and repeatedly', () => {
    expect(namesOf()).toHaveLength(3);
    expect(namesOf('--core')).toEqual(['one and two']);
    expect(namesOf('--case', 'two')).toEqual(['one and two', 'two is wrong']);
    expect(namesOf('--case', 'one', '--case', 'three')).toEqual(['one and two', 'three throws']);
    expect(namesOf('--case', 'two', '--core')).toEqual(['one and two']);
  });

  test('a choice without tests is refused, and so is a wrong option', () => {
    expect(() => namesOf('--case', 'four')).toThrow('no test has such a name');
    expect(() => readOptions(['--seed', 'x'])).toThrow('--seed x: expected a positive number');
    expect(() => readOptions(['--lines'])).toThrow('--lines');
    expect(readOptions(['--lines'], ['lines', 'paths']).flags).toEqual(['lines']);
  });
});

test('a test fails by a returned problem or an error, and the next ones are played', async () => {
  const played: number[] = [];
  const counts = await playAll(cases, 2, (one, index) => {
    played.push(index);
    return playCase(one, index, readOptions([]));
  });
  expect(counts).toEqual({ passed: 1, failed: 2 });
  expect(played).toEqual([0, 1, 2]);
});
