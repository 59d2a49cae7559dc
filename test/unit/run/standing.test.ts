import { expect, test } from '@jest/globals';
import type { Verdict } from '../../harness/suite/counts.ts';
import { findPart } from '../../tools/run/command-line.ts';
import { formatStatus, hasPassed, listDue } from '../../tools/run/full/standing.ts';

const standing = (part: string, ...results: readonly (readonly [string, Verdict])[]) => ({
  part: findPart(part),
  ledger: '',
  names: ['a', 'b'],
  results: results.map(([name, verdict]) => ({ name, verdict, seconds: 1, lines: ['the reason\nits stack'] })),
});

const passed = standing('wal', ['a', 'passed'], ['b', 'passed']);

test('only passed cases make a full run pass', () => {
  expect(hasPassed([passed])).toBe(true);
  expect(hasPassed([passed, standing('feed', ['a', 'passed'], ['gone', 'passed'])])).toBe(false);
  expect(hasPassed([standing('wal', ['a', 'passed'], ['b', 'skipped'])])).toBe(false);
  expect(hasPassed([standing('wal', ['a', 'passed'], ['b', 'passed'], ['a', 'failed'])])).toBe(false);
});

test('emulated machines decide only if nothing else was asked for', () => {
  expect(hasPassed([passed, standing('nfs')])).toBe(true);
  expect(hasPassed([standing('nfs')])).toBe(false);
});

test('a failed case is played again after all others', () => {
  const failed = standing('feed', ['a', 'failed'], ['b', 'passed']);
  const started = standing('wal', ['a', 'passed']);
  expect([failed, started].map((one, _, all) => listDue(one, all))).toEqual([[], ['b']]);
  expect([failed, passed].map((one, _, all) => listDue(one, all))).toEqual([['a'], []]);
});

test('the status keeps a failure in view that a second try has not shown', () => {
  expect(formatStatus([standing('wal', ['a', 'failed'], ['a', 'passed']), standing('nfs')]).split('\n')).toEqual([
    'wal  1 passed, 0 failed, 1 not run',
    'nfs  0 passed, 0 failed, 2 not run',
    'failed, then passed: wal: a',
    '     the reason',
    'Emulated machines: 0 passed, 0 failed, 2 not run',
    'Full run: 1 passed, 0 failed, 1 not run',
  ]);
});
