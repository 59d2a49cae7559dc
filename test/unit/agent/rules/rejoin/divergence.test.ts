// The WAL of a former primary that is compared with the primary's, and the verdict.
import { describe, expect, it } from '@jest/globals';
import {
  describeEvidence,
  judgeDivergence,
  buildPreservedWalName,
  formatEvidenceAttribute,
  findRangeToCompare,
  omitUnflushedWal,
} from '../../../../../agent/rules/rejoin/divergence.ts';

const systemId = '7000000000000000001';
const segmentBytes = 0x1000000;
const ancestors = [{ timeline: 1, until: 0x3000100n }];
const primary = { answers: { systemId, timeline: 2, end: 0x3400000n, ancestors }, inRecovery: false };

describe('the stretch of WAL that has to be the same', () => {
  it('begins where the timeline does, and ends where the WAL does', () => {
    const local = { systemId, timeline: 2, end: 0x3200000n, ancestors };
    expect(findRangeToCompare({ local, other: primary }, { written: 0x3200000n, segmentBytes })).toEqual({
      file: '000000020000000000000003',
      begin: 0x3000000n,
      from: 0x3000100n,
      to: 0x3200000n,
    });
  });

  it('does not hold what the data need and pg_wal has not, as after a rewind', () => {
    const local = { systemId, timeline: 2, end: 0x3300000n, ancestors };
    expect(findRangeToCompare({ local, other: primary }, { written: 0x3200000n, segmentBytes })?.to).toBe(0x3200000n);
    expect(findRangeToCompare({ local, other: primary }, { written: 0x3000100n, segmentBytes })).toBeUndefined();
  });

  it('is the last segment’s part of a timeline that began before', () => {
    const local = { systemId, timeline: 2, end: 0x5000010n, ancestors };
    const other = { ...primary, answers: { ...primary.answers, end: 0x6000000n } };
    expect(findRangeToCompare({ local, other }, { written: 0x5000000n, segmentBytes })).toMatchObject({
      file: '000000020000000000000004',
      from: 0x4000000n,
      to: 0x5000000n,
    });
  });

  it('is what both have of a history that has parted', () => {
    const local = { systemId, timeline: 1, end: 0x3000200n, ancestors: [] };
    expect(findRangeToCompare({ local, other: primary }, { written: 0x3000200n, segmentBytes })).toMatchObject({
      file: '000000010000000000000003',
      to: 0x3000100n,
    });
  });

  it('finds no primary in a standby, or without an answer', () => {
    const local = { systemId, timeline: 2, end: 0x3200000n, ancestors };
    const where = { written: 0x3200000n, segmentBytes };
    expect(findRangeToCompare({ local, other: { ...primary, inRecovery: true } }, where)).toBeUndefined();
    expect(findRangeToCompare({ local, other: { silent: 'no answer' } }, where)).toBeUndefined();
  });
});

it.each([
  [
    'is left out if the primary has all that is written',
    { timeline: 2, written: 0x3400000n, end: 0x3400800n },
    0x3400000n,
  ],
  ['stays if the primary has flushed it', { timeline: 2, written: 0x3200000n, end: 0x3300000n }, 0x3300000n],
  ['stays if the primary lacks written WAL', { timeline: 2, written: 0x3400008n, end: 0x3400800n }, 0x3400800n],
  ['stays if the primary has another timeline', { timeline: 1, written: 0x3000100n, end: 0x3400800n }, 0x3400800n],
])('the WAL that rewound data need %s', (_, { timeline, written, end }, expected) => {
  const local = { systemId, timeline, end, ancestors: ancestors.slice(0, timeline - 1) };
  expect(omitUnflushedWal({ local, other: primary }, written).local.end).toBe(expected);
});

describe('the evidence', () => {
  const local = { systemId, timeline: 1, end: 0x3000200n, ancestors: [] };

  it('of a history that has parted names what is here only', () => {
    expect(judgeDivergence({ local, other: primary }, 'same', false)).toMatchObject({
      verdict: 'diverged',
      fork: '0/3000100',
      bytes: '256',
      rewindable: true,
    });
  });

  it('does not trust timelines where the bytes are others: no rewind knows where they parted', () => {
    const expected = { verdict: 'diverged', fork: '0/0', rewindable: false };
    expect(judgeDivergence({ local, other: primary }, 'other', false)).toMatchObject(expected);
    const ahead = { answers: { ...local, end: 0x3000100n }, inRecovery: false };
    expect(judgeDivergence({ local, other: ahead }, 'other', false)).toMatchObject(expected);
    expect(judgeDivergence({ local, other: ahead }, 'same', false)).toMatchObject({
      fork: '0/3000100',
      rewindable: false,
    });
  });

  it('says that the point is unknown where a timeline was kept, and why', () => {
    const kept = { answers: { ...local, end: 0x3000400n }, inRecovery: false };
    const evidence = judgeDivergence({ local, other: kept }, 'other', true);
    const told = [describeEvidence(evidence), formatEvidenceAttribute(evidence) ?? ''];
    expect(told[0]).toMatch(
      /unknown point of timeline 1 \(restart_on_promote=true starts no new timeline\) to 0\/3000200; the primary is on timeline 1 at 0\/3000400/,
    );
    expect(told[0]).not.toMatch(/bytes|0\/0/);
    expect(told[1]).toBe('diverged 50332160 1 0/0 0/3000200 fork-unknown');
    expect(describeEvidence(judgeDivergence({ local, other: kept }, 'other', false))).toContain(
      'two servers have written a timeline 1',
    );
    const ahead = { answers: { ...local, end: 0x3000100n }, inRecovery: false };
    expect(describeEvidence(judgeDivergence({ local, other: ahead }, 'not there', true))).toContain('unknown point');
    expect(describeEvidence(judgeDivergence({ local, other: ahead }, 'same', true))).toContain(
      '256 bytes of WAL exist only on this node (timeline 1, 0/3000100 to 0/3000200)',
    );
  });

  it('keeps the name of what is kept of it', () => {
    expect(buildPreservedWalName({ timeline: 1, fork: '0/0' })).toBe('1-0_0');
  });

  it('knows that pg_rewind cannot tell two timelines of one number apart', () => {
    const twin = { systemId, timeline: 2, end: 0x3000200n, ancestors: [{ timeline: 1, until: 0x3000080n }] };
    expect(judgeDivergence({ local: twin, other: primary }, 'same', false)).toMatchObject({
      fork: '0/3000080',
      rewindable: false,
    });
  });

  it('of another system, and of no common timeline', () => {
    const foreign = { answers: { ...primary.answers, systemId: '1' }, inRecovery: false };
    expect(judgeDivergence({ local, other: foreign }, 'not there', false).verdict).toBe('foreign system');
    const apart = { answers: { systemId, timeline: 7, end: 0x3400000n, ancestors: [] }, inRecovery: false };
    expect(judgeDivergence({ local, other: apart }, 'not there', false).verdict).toBe('unknown');
  });
});
