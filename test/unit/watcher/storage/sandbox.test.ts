import { expect, it } from '@jest/globals';
import { findStorageProblems } from '../../../../status/judge/cluster/storage.ts';
import { formatRemedy, wordFinding } from '../../../../status/report/wording.ts';
import { aView } from '../../operate/roles/pretend-view.ts';

it.each([
  ['EROFS', 'ReadWritePaths of cfha’s service on db2'],
  ['EIO', 'repair the disk'],
])('advises after %s: %s', (error, todo) => {
  const db2 = {
    state: 'failed',
    seconds: 0,
    detail: `/data: ${error}`,
    limitSeconds: 30,
    primaryWalSeconds: 0,
  } as const;
  expect(formatRemedy(findStorageProblems(aView(), { storage: { db2 } })[0]?.todo)).toContain(todo);
});

it('calls the storage of a running server unknown until its guard has tested it', () => {
  const db1 = { state: 'idle', seconds: 0, detail: '', limitSeconds: 30, primaryWalSeconds: 0 } as const;
  const problems = findStorageProblems(aView(), { storage: { db1 }, measurements: { db1: {}, db2: {} } });
  expect(problems.map((one) => wordFinding(one).says)).toEqual([
    'unknown: db1 has not tested its storage yet',
    'unknown: db2 has not tested its storage yet',
  ]);
});
