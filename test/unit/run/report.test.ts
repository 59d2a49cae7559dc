import { expect, it } from '@jest/globals';
import { formatReport } from '../../tools/run/report.ts';

it('the report has the commit, the machine, the duration, and the counts of each part and of all', () => {
  const run = { command: 'scripts/test --full', commit: 'abc', machine: '2 cores', seconds: 90 };
  const page = formatReport(run, [
    { part: { name: 'unit' }, counts: { passed: 7, failed: 0, skipped: 0 }, seconds: 30 },
    { part: { name: 'wal' }, counts: { passed: 2, failed: 1, skipped: 0 }, seconds: 84 },
  ]);
  for (const text of ['`abc`', '2 cores', '1.5 minutes', 'Tests: 9 passed, 1 failed', '| wal | 2 | 1 | 0 | 1.4 |'])
    expect(page).toContain(text);
});
