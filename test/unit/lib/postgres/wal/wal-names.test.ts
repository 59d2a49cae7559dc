// Positions in the WAL, and the names of its files.
import { describe, expect, it } from '@jest/globals';
import { formatLsn, selectLaterLsn, formatLsnDigits, parseLsn } from '../../../../../lib/postgres/wal/lsn.ts';
import {
  matchesSegmentName,
  findNewestWalTimeline,
  selectSegments,
} from '../../../../../lib/postgres/wal/wal-files.ts';
import { parseWalName, calculateSegmentNumber } from '../../../../../lib/postgres/wal/wal-names.ts';
import { segment } from '../../../backup/wal/archive-of.ts';

describe('an LSN', () => {
  it('is read from the form of PostgreSQL, and written in it', () => {
    expect([parseLsn('16/B374D848'), parseLsn('0/0'), parseLsn('ffffffff/a')]).toEqual([
      0x16b374d848n,
      0n,
      0xffffffff0000000an,
    ]);
    expect(['', '16', '/1', '1/', 'x/1', '123456789/1', '1/1 '].map(parseLsn)).toEqual(Array(7).fill(undefined));
    expect([formatLsn(0x16b374d848n), formatLsnDigits(0x16b374d848n)]).toEqual(['16/B374D848', '00000016B374D848']);
  });

  it('is compared with one that may be unknown', () => {
    expect([
      selectLaterLsn(1n, 2n),
      selectLaterLsn(2n, 1n),
      selectLaterLsn(1n, undefined),
      selectLaterLsn(undefined, 1n),
    ]).toEqual([2n, 2n, 1n, 1n]);
    expect(selectLaterLsn(undefined, undefined)).toBeUndefined();
  });
});

describe('the name of a WAL file', () => {
  const [name, place] = ['0000001F0000000100000002', '0000000100000002'];

  it.each([
    [name, { kind: 'segment', timeline: 31, place }],
    [`${name}.partial`, { kind: 'partial', timeline: 31, place }],
    [`${name}.00000028.backup`, { kind: 'backup', timeline: 31, place }],
    ['0000001F.history', { kind: 'history', timeline: 31 }],
    ['0000001F', undefined],
    [`00000000${place}`, undefined],
    ['README', undefined],
  ])('%s has its parts', (text, parts) => expect(parseWalName(text)).toEqual(parts));

  it('gives its number, counted from the first log', () => {
    expect(calculateSegmentNumber(place, 1 << 24)).toBe(258n);
    expect(calculateSegmentNumber(place, 1 << 20)).toBe(4098n);
  });
});

describe('the files of pg_wal', () => {
  const names = [3, 4, 5, 6].map((n) => `00000001000000000000000${n}`);

  it('are those of a range, with both ends', () => {
    const range = (from: bigint, to: bigint) => selectSegments(names, { from, to, segmentBytes: 1 << 20 });
    expect(range(0x400000n, 0x5fffffn)).toEqual(names.slice(1, 3));
    expect(range(0x400000n, 0x400000n)).toEqual(names.slice(1, 2));
  });

  it('have the WAL of their names, or an older one’s', () => {
    const one = '000000010000000000000001';
    expect([
      matchesSegmentName(one, segment('a')),
      matchesSegmentName('000000020000000000000001', segment('a')),
    ]).toEqual([true, true]);
    expect([
      matchesSegmentName(names[0] ?? '', segment('a')),
      matchesSegmentName(one, undefined),
      matchesSegmentName(one, Buffer.alloc(64)),
    ]).toEqual([false, false, false]);
  });

  it('show the newest timeline that has a history and a segment', () => {
    const last = '0000001F0000000000000003';
    expect(findNewestWalTimeline([last, '0000001F.history', '000000020000000000000003', '00000002.history'])).toBe(31);
    expect(findNewestWalTimeline([last])).toBeUndefined();
  });
});
