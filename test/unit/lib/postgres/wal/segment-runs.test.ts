import { expect, it } from '@jest/globals';
import {
  findFailedSegment,
  listSegmentRuns,
  verifySegmentRunArgv,
} from '../../../../../lib/postgres/wal/segment-runs.ts';

const size = 1 << 20;
const history = {
  systemId: '7',
  timeline: 3,
  end: 0x400001n,
  ancestors: [
    { timeline: 1, until: 0x300100n },
    { timeline: 2, until: 0x300200n },
  ],
};
const run = { timeline: 1, from: 0x100028n, to: 0x300000n };

it('the segment of a promotion is read from the newest timeline that begins in it', () =>
  expect(listSegmentRuns(history, run.from, size)).toEqual([
    { ...run, names: ['000000010000000000000001', '000000010000000000000002'] },
    { timeline: 3, from: 0x300000n, to: 0x400001n, names: ['000000030000000000000003', '000000030000000000000004'] },
  ]));

it('pg_waldump reads exactly a run', () =>
  expect(verifySegmentRunArgv('pg_waldump', '/wal', run).join(' ')).toBe(
    'pg_waldump --quiet --path=/wal --timeline=1 --start=0/100028 --end=0/300000',
  ));

it.each([
  ['error in WAL record at 0/900100: incorrect resource manager data checksum in record at 0/A00028', 'A'],
  ['could not find file "000000010000000000000002": No such file or directory', '2'],
  ['', '1'],
])('"%s" is about segment %s', (error, digit) =>
  expect(findFailedSegment(error, run, size)).toBe(`00000001000000000000000${digit}`),
);
