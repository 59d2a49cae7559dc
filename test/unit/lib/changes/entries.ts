// Entries of the record, for tests.
import type { ChangeEntry } from '../../../../lib/changes/entry.ts';

export function aChange(sequence: number, more: Partial<ChangeEntry> = {}): ChangeEntry {
  const id = String(sequence).padStart(12, '0');
  return {
    id,
    sequence,
    revision: 1,
    command: 'cfha update',
    args: ['region.yaml'],
    by: 'anna on ws1',
    pid: 7,
    isExclusive: true,
    beganMs: 0,
    writtenMs: 0,
    summary: '',
    ...more,
  };
}
