import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { faultGroups } from '../../../scripts/faults.ts';
import { regionDrills } from '../../../verify/region/drills/order.ts';
import { statusCodes } from '../../../meta/status/codes.ts';
import { inspectionCodes } from '../../../meta/status/inspection.ts';
import { numbers } from '../../suites/agent/incidents/numbers.ts';
import { root } from '../../harness/checkout.ts';

const faults = Object.values(faultGroups).flat();

test('the faults have consecutive numbers', () => {
  expect(faults.length).toBeGreaterThanOrEqual(73);
  expect(faults.map(({ n }) => n)).toEqual(Array.from(faults, (_, n) => n + 1));
});

test('each fault has a drill, check or test, or a reason for none', () => {
  expect(faults.filter(({ answers, without }) => answers.length === 0 && without === undefined)).toEqual([]);
});

test('each drill names the same faults as this list', () => {
  const listed = faults.flatMap(({ n, answers }) =>
    answers.flatMap((answer) => ('drill' in answer ? [`${answer.drill} ${n}`] : [])),
  );
  const declared = regionDrills.flatMap((drill) => drill.faults.map((n) => `${drill.name} ${n}`));
  expect(listed.toSorted()).toEqual(declared.toSorted());
});

test('all named checks exist', () => {
  const codes = Object.keys({ ...statusCodes, ...inspectionCodes });
  const named = faults.flatMap(({ answers }) => answers.flatMap((answer) => ('check' in answer ? [answer.check] : [])));
  expect(named.filter((code) => !codes.includes(code))).toEqual([]);
});

const tests = faults.flatMap(({ answers }) => answers.flatMap((answer) => ('test' in answer ? [answer] : [])));
test.each(tests)('$test has: $says', ({ test: file, says }) => {
  expect(existsSync(join(root, file))).toBe(true);
  expect(readFileSync(join(root, file), 'utf8')).toContain(says);
});

test('each report has a fault in this list, and a row in docs/internals/developer-guide.md', () => {
  const page = readFileSync(join(root, 'docs/internals/developer-guide.md'), 'utf8');
  const inRows = (page.match(/(?<=^\| )\d[\d, ]+/gm) ?? []).flatMap((cell) => cell.split(',').map(Number));
  const inFaults = tests.map(({ test: file }) => Number(/incidents\/cases\/(\d+)/.exec(file)?.[1]));
  expect(numbers.filter((n) => !inRows.includes(n) || !inFaults.includes(n))).toEqual([]);
});
