import { expect, it } from '@jest/globals';
import { findMessageEntries } from '../../../../operate/history/message-entries.ts';

it.each([
  ['db1', 2, 0],
  ['db1', 600, 1],
  ['db2', 2, 1],
])('if db2 lacks WAL, and %s is promoted %d s later, the history has %d refusals', (node, seconds, count) => {
  const refusal = { kind: 'message', node: 'db2', code: 'INCOMPLETE', text: '', atMs: 0 } as const;
  expect(findMessageEntries([refusal, { kind: 'promoted', node, atMs: seconds * 1000 }])).toHaveLength(count);
});
