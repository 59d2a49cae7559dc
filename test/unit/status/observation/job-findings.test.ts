import { expect, it } from '@jest/globals';
import { describeBackups, findBackupWarnings, listBackupResults } from '../../../../status/judge/nodes/job-findings.ts';
import { aNodeView, aView } from '../../operate/roles/pretend-view.ts';

const now = new Date(1_764_050_000_000);
const ago = (hours: number): number => now.getTime() / 1000 - hours * 3600;
const since = (hours: number) => ({ 'cfha-backup-since': String(ago(hours)) });
const succeeded = (job: string, hours: number) => ({ [`cfha-${job}`]: `${ago(hours)} ${ago(hours)} ok` });
const failed = (job: string, hours: number) => ({ [`cfha-${job}`]: `${ago(hours)} 0 failed: no room` });
const withAttributes = (...nodes: readonly Record<string, string>[]) =>
  aView({ nodes: nodes.map((attributes, n) => aNodeView(`db${n + 1}`, { attributes })) });

it.each([
  ['no key backup', [{}, {}], []],
  ['a timer of yesterday', [since(35), since(35)], ['BACKUP_OLD']],
  ['a timer that never took a backup, and a new node', [since(37), since(1)], ['BACKUP_OLD']],
  ['backups, but never a proof', [since(217), succeeded('backup', 1)], ['RESTORE_UNPROVEN']],
  ['a backup and a proof', [{ ...since(999), ...succeeded('proof', 215) }, succeeded('backup', 35)], []],
  ['old results', [succeeded('proof', 217), succeeded('backup', 37)], ['BACKUP_OLD', 'RESTORE_UNPROVEN']],
  ['a failure after a success on another node', [succeeded('check', 2), failed('check', 1)], ['BACKUP_DAMAGED']],
  ['a success after a failure on another node', [succeeded('backup', 1), failed('backup', 2)], []],
])('the warnings of a region with %s', (_, nodes, codes) => {
  expect(findBackupWarnings(withAttributes(...nodes), now).map(({ code }) => code)).toEqual(codes);
});

it('a backup that has never ended shows in the status at once, and in the metrics when it is late', () => {
  expect(describeBackups(withAttributes(since(0)))).toEqual(['none taken yet; no restore proved yet']);
  expect(listBackupResults(withAttributes(since(35)), now)).toEqual([]);
  expect(listBackupResults(withAttributes(since(37)), now)).toEqual([
    { job: 'backup', succeeded_at: 0, failed: false },
  ]);
});
