import { globSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { buildCommandTree } from '../../../cli/command-tree.ts';
import { root } from '../../harness/checkout.ts';
import { countFile } from '../../suites/unit/report.ts';
import { findPart, readCommandLine } from '../../tools/run/command-line.ts';
import { findCoverageProblems, findPlanProblems } from '../../tools/run/commands/coverage.ts';
import { fitsBeside } from '../../tools/run/lanes.ts';
import { parts } from '../../tools/run/parts.ts';

test('each suite is exactly one part', () => {
  const programs = parts.map(({ args }) => args[0]).filter((file) => file?.startsWith('test/suites/'));
  expect(programs.toSorted()).toEqual(globSync('test/suites/**/run.ts', { cwd: root }).toSorted());
});

test.each([
  ['verify', 'bootstrap', false],
  ['wal', 'region', true],
  ['wal', 'feed', true],
  ['wal', 'wal', false],
  ['machines', 'lint', false],
])('%s beside %s fits: %s', (part, running, fits) => {
  expect(fitsBeside(findPart(part), [findPart(running)])).toBe(fits);
});

test.each([
  ['--status', '--status needs --release or --full'],
  ['--fast --full', '--fast and --full exclude each other'],
  ['--full --minutes 0', '--minutes 0: expected a positive number'],
  ['--only nothing', 'no part nothing'],
])('scripts/test %s is refused', (words, message) => {
  expect(() => readCommandLine(words.split(' '))).toThrow(message);
});

test('a new command needs a case in the gate', () => {
  const find = (level: 'release' | 'full') =>
    findCoverageProblems(['wipe'], [{ name: 'a', level, covers: ['wipe'] }]).filter((line) => line.includes('wipe'));
  expect(find('full')).toEqual([expect.stringContaining('cfha wipe may change data or roles')]);
  expect(find('release')).toEqual([]);
});

test('a new change needs its options and a case for its plan, which does not cover the change itself', () => {
  const wipe = buildCommandTree({
    word: 'cfha wipe',
    summary: '',
    group: 'data',
    target: 'node',
    effect: 'changes hosts',
    options: { plan: {}, yes: {} },
    run: () => Promise.resolve(0),
  });
  const cases = [{ name: 'a', level: 'default', covers: ['wipe --plan'] }] as const;
  expect(findPlanProblems([wipe], cases)).toEqual(['cfha wipe lacks --json']);
  expect(findPlanProblems([wipe], [])).toContainEqual(expect.stringContaining('covers cfha wipe --plan'));
  expect(findCoverageProblems(['wipe'], cases)).toContainEqual(expect.stringContaining('cfha wipe may change'));
});

test('a unit test that is skipped is counted, and so is a file that fails outside its tests', () => {
  const assertionResults = ['passed', 'pending'].map((status) => ({ fullName: 'a', status }));
  expect(countFile({ name: 'a', status: 'failed', message: '', assertionResults })).toEqual({
    passed: 1,
    failed: 1,
    skipped: 1,
  });
});
