// The cases of the reports, as data: each has its report's number and is listed once.
import { describe, expect, it } from '@jest/globals';
import { findFaults, missingIn, readCases } from '../../suites/agent/incidents/all-cases.ts';
import type { Case } from '../../suites/agent/incidents/case.ts';
import { numbers } from '../../suites/agent/incidents/numbers.ts';
import { countsOf, tableText } from '../../suites/agent/incidents/result.ts';

const about = { kind: 1, title: 'it holds' } as const;
const makeCase = (number: number, title = 'it holds'): Case => ({
  ...about,
  number,
  title,
  setup: 'function',
  play: () => Promise.resolve('It holds.'),
});

describe('the files of the cases', () => {
  it('have no faults, and have a case for every report', async () => expect(missingIn(await readCases())).toEqual([]));

  it('may have no case of another report, and none twice', () => {
    const all = [
      { file: '07-slot.ts', case: makeCase(7) },
      { file: '07-slot.ts', case: makeCase(7) },
      { file: '08-slot.ts', case: makeCase(7, 'another') },
      { file: '26-slot.ts', case: makeCase(26) },
    ];
    expect(findFaults(all)).toEqual([
      '07-slot.ts: there are two cases "it holds" of report 7',
      '08-slot.ts: a case of report 7 is in a file 07-….ts',
      '26-slot.ts: there is no report 26',
    ]);
  });

  it('show which reports have no case', () => {
    expect(missingIn(numbers.map((number) => makeCase(number)).slice(2))).toEqual([1, 2]);
  });
});

describe('the table', () => {
  const result = { number: 7, ...about, setup: 'function', now: 'It holds | it does.', seconds: 1 } as const;

  it('has a line for each case, in the order of the reports', () => {
    const later = { ...result, number: 8, good: false, now: 'no\nmore' };
    expect(
      tableText([later, { ...result, good: true }])
        .split('\n')
        .slice(2),
    ).toEqual(['| 07 | 1 | function | It holds \\| it does. | ok |', '| 08 | 1 | function | no | FAILED |']);
    expect(countsOf([later, { ...result, good: true }])).toEqual({ passed: 1, failed: 1, skipped: 0 });
  });
});
