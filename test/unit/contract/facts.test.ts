import { describe, expect, it } from '@jest/globals';
import { findBrokenFacts, findNewFacts, formatLimit } from '../../suites/contract/facts.ts';

const key = (...types: string[]): string => formatLimit('json status $.primary', types);
const requires = (...flags: string[]): string => formatLimit('command cfha pause requires', flags);

describe('a recorded fact', () => {
  it.each([
    ['it is gone', 'route /primary', 'route /standby'],
    ['a default differs', 'command cfha serve --port default 8008', 'command cfha serve --port default 80'],
    ['a key has another type', key('string'), key('number')],
    ['a key may be missing', key('string'), key('absent', 'string')],
    ['an option becomes required', requires(), requires('--for')],
  ])('is broken if %s', (_, recorded, current) => {
    expect(findBrokenFacts([recorded], [current])).toEqual([recorded]);
  });

  it.each([
    ['it is unchanged', 'route /primary', 'route /primary'],
    ['a key is never null any more', key('null', 'string'), key('string')],
    ['an option becomes optional', requires('--for'), requires()],
  ])('holds if %s', (_, recorded, current) => {
    expect(findBrokenFacts([recorded], [current])).toEqual([]);
  });
});

it('lists each new fact once, in order', () => {
  expect(findNewFacts(['code B'], ['code C', 'code B', 'code A', 'code C'])).toEqual(['code A', 'code C']);
});
