import { expect, it } from '@jest/globals';
import { findRunReports } from '../../suites/wording/run-reports.ts';

it.each<[string, string, string, number[]]>([
  ['the date of a run', 'docs/support.md', 'On 2026-12-27, 76 tests passed.', [1]],
  ['a date as input', 'docs/backup.md', 'cfha backup restore --to "2026-12-19 14:30"', []],
  ['a phrase on two lines', 'docs/backup.md', '# Title\n\nClients waited 1 s in one\nrun.', [3]],
  ['a test command in a guide', 'docs/wal.md', '`scripts/test wal` uses real servers.', [1]],
  ['a test command beside its figure', 'docs/performance.md', '`scripts/test wal` prints it.', []],
  ['a gap of the tests in a guide', 'docs/backup.md', 'NFS was not tested.', [1]],
  ['a gap of the tests on its page', 'docs/support.md', 'NFS is not tested.', []],
  ['a code and an anchor', 'docs/storage.md', '[`WRITE_UNTESTED`](support.md#what-is-not-tested)', []],
  ['a page for developers', 'docs/testbed.md', 'Run `scripts/test`.', []],
  ['a decision', 'docs/decisions/0001-a.md', 'Run `scripts/test`.', []],
])('%s', (...[, file, text, lines]) => {
  expect(findRunReports(text, file).map(({ line }) => line)).toEqual(lines);
});
