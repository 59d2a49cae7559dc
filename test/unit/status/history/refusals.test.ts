import { expect, it } from '@jest/globals';
import { findMessageEntries } from '../../../../status/history/message-entries.ts';
import { formatHistory, formatHistoryJson } from '../../../../status/history/report.ts';

it.each([
  ['db1', 2, 'has left the promotion to db1'],
  ['db1', 600, 'decide'],
  ['db2', 2, 'decide'],
])('if db2 lacks WAL, and %s is promoted %d s later, the history says "%s"', (node, seconds, cause) => {
  const refusal = { kind: 'message', node: 'db2', code: 'INCOMPLETE', text: 'decide', values: {}, atMs: 0 } as const;
  const entries = findMessageEntries([refusal, { kind: 'promoted', node, atMs: seconds * 1000 }]);
  for (const format of [formatHistory, formatHistoryJson]) expect(format(entries)).toContain(cause);
  // The explanation is about a region without a primary.
  expect(formatHistory(entries).includes('cfha explain INCOMPLETE')).toBe(cause === 'decide');
});
