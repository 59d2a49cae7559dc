// How far an archive reaches along a history, and whether that is as far as it must.
import { describe, expect, it } from '@jest/globals';
import { parseAddedSettings } from '../../../backup/rules/added-settings.ts';
import { describeLostEnd, type ArchiveClaims } from '../../../backup/rules/archive-end.ts';
import {
  describeMissingSegments,
  findArchiveEnd,
  listFailoverGap,
  listMissingSegments,
  nameSegmentAt,
} from '../../../backup/rules/coverage.ts';
import type { StoreBackup } from '../../../backup/rules/target.ts';

const segmentBytes = 0x1000000;
const name = (timeline: number, segment: number): string =>
  [timeline, 0, segment].map((part) => part.toString(16).toUpperCase().padStart(8, '0')).join('');
const archiveOf = (...segments: readonly string[]) => ({ segments, segmentBytes });

// Timeline 2 begins in the second half of segment 5.
const lineage = { timeline: 2, ancestors: [{ timeline: 1, until: 0x5a00000n }] };
const backup = { id: 'b', timeline: 1, start: 0x2900000n, end: 0x3000000n, endedMs: 0 } as StoreBackup;

describe('the segments of a history', () => {
  it.each([
    [0x4ffffffn, name(1, 4)],
    [0x5000000n, name(2, 5)],
    [0x5a00000n, name(2, 5)],
  ])('a recovery reads LSN %d from %s', (at, expected) => {
    expect(nameSegmentAt(lineage, at, segmentBytes)).toBe(expected);
  });

  it('do not include those that a former primary wrote after the fork', () => {
    expect(findArchiveEnd(archiveOf(name(1, 4), name(1, 5), name(1, 6)), lineage)).toBe(0x5000000n);
    expect(findArchiveEnd(archiveOf(name(1, 6)), lineage)).toBe(0n);
  });

  it('are missing from the one in which the backup starts', () => {
    const wal = archiveOf(name(1, 3), name(2, 6));
    expect(listMissingSegments(wal, backup, lineage)).toEqual([name(1, 2), name(1, 4), name(2, 5)]);
    expect(listFailoverGap(wal, backup, lineage)).toEqual([name(1, 2), name(1, 4)]);
  });

  it.each([
    [[], undefined],
    [['A'], 'the archive lacks A'],
    [['A', 'B', 'C'], 'the archive lacks A and 2 later segments'],
  ])('%j are named as missing', (missing, expected) => {
    expect(describeMissingSegments(missing, 'the archive')).toBe(expected);
  });
});

describe('the end of an archive', () => {
  const claim = (lastArchived: string): ArchiveClaims => ({ marker: undefined, lastArchived });
  const judge = (segments: readonly string[], claims: ArchiveClaims | undefined, hours = 0) =>
    describeLostEnd(archiveOf(...segments), { newest: backup, lineage, claims, nowMs: hours * 3_600_000 });

  it('must have the segment that the primary has reported as stored', () => {
    expect(judge([name(1, 2), name(1, 3)], claim(name(1, 3)))).toBeUndefined();
    expect(judge([name(1, 2)], claim(name(1, 3)))).toBe(
      `the archive ends before ${name(1, 3)}, but needs ${name(1, 3)}, which archive_command has reported as stored`,
    );
  });

  it('need not have a segment of another history', () => {
    expect(judge([name(1, 2)], claim(name(1, 6)))).toBeUndefined();
  });

  it('must have the end of the newest backup after two hours, or at once if no server answers', () => {
    const lost = `the archive ends before ${name(1, 2)}, but needs the end of the backup b`;
    expect(judge([name(1, 1)], claim(''), 1)).toBeUndefined();
    expect(judge([name(1, 1)], claim(''), 3)).toBe(lost);
    expect(judge([name(1, 1)], undefined)).toBe(lost);
  });
});

it('--set cannot make a restored server archive', () => {
  expect(() => parseAddedSettings(['Archive_Mode=on'])).toThrow('--set cannot change Archive_Mode');
  expect(parseAddedSettings(['Work_Mem=1GB', 'app.key_file=x'])).toEqual({ work_mem: '1GB', 'app.key_file': 'x' });
});
