import { expect, it } from '@jest/globals';
import { renewWatcherSandbox } from '../../../../lib/host/unit-sandbox.ts';
import { findStorageProblems } from '../../../../status/judge/cluster/storage.ts';
import { formatRemedy, wordFinding } from '../../../../status/report/wording.ts';
import { aView } from '../../roles/pretend-view.ts';

it('opens the unit of an earlier watcher once, and keeps its options', () => {
  const renewed = renewWatcherSandbox(
    'ExecStart=cfha watcher --report-only\nProtectSystem=strict\nProtectHome=read-only\n',
  );
  expect(renewed).toContain('--report-only\nProtectSystem=full\n');
  expect(renewed).not.toContain('ProtectHome');
  expect(renewWatcherSandbox(renewed)).toBe(renewed);
});

it.each([
  ['EROFS', 'cfha watcher --install, on db2'],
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
