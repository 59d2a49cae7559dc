// Timeline histories: what a history file has, and how the WAL of two servers relates.
import { describe, expect, it } from '@jest/globals';
import {
  compareTimelineHistories,
  correctLastParent,
  buildHistoryFileName,
  parseFollowedHistory,
  parseHistoryFile,
  buildSegmentName,
  findSharedSpan,
  listSpansAfter,
  findTimelineAt,
  listTimelineSpans,
  type TimelineHistory,
} from '../../../../../lib/postgres/wal/timeline-history.ts';

const MB = 0x100000n;
const ancestors = [
  { timeline: 1, until: 20n },
  { timeline: 2, until: 30n },
];
const onThree: TimelineHistory = { systemId: '7', timeline: 3, end: 40n, ancestors };
const onTwo: TimelineHistory = { ...onThree, timeline: 2, end: 30n, ancestors: ancestors.slice(0, 1) };
const onOne: TimelineHistory = { ...onThree, timeline: 1, end: 20n, ancestors: [] };

describe('a history file', () => {
  it('has a timeline and its end in each line, beside comments', () => {
    const text = '# comment\n\n1\t0/14\tno recovery target specified\n 2 0/1E x\n';
    expect(parseHistoryFile(text)).toEqual(ancestors);
    expect(parseHistoryFile('')).toEqual([]);
    expect(parseHistoryFile('1\t0/14\tx\n2\t0/14\tx\n')).toHaveLength(2);
  });

  it.each([
    'x\t0/14\ty',
    '0\t0/14\ty',
    '12345678901\t0/14\ty',
    '1\tsomewhere',
    '1',
    '2\t0/14\ty\n1\t0/1E\ty',
    '1\t0/14\ty\n1\t0/1E\ty',
    '1\t0/1E\ty\n2\t0/14\ty',
  ])('is refused with the lines %j', (text) =>
    expect(() => parseHistoryFile(text)).toThrow('invalid line in a timeline history'),
  );

  it.each([
    ['on the first timeline', '1\t0/A\tat x\n', '1\t0/A\tat x\n'],
    ['on its target timeline', '1\t0/14\ty\n\n2\t0/1E\tat x\n', '1\t0/14\ty\n\n2\t0/1E\tat x\n'],
    ['at the start of its target timeline', '1\t0/14\ty\n\n2\t0/14\tat x\n', '1\t0/14\ty\n\n2\t0/14\tat x\n'],
    ['before a promotion', '1\t0/14\ty\n\n2\t0/A\tat x\n', '1\t0/A\tat x\n'],
    ['before two promotions', '1\t0/14\ty\n\n2\t0/1E\ty\n\n4\t0/A\tat x\n', '1\t0/A\tat x\n'],
    ['between two promotions', '1\t0/14\ty\n\n3\t0/1E\ty\n\n4\t0/18\tat x\n', '1\t0/14\ty\n\n3\t0/18\tat x\n'],
  ])('gets the right parent after a recovery that ended %s', (_, written, corrected) => {
    expect(correctLastParent(written)).toBe(corrected);
    expect(parseFollowedHistory(`${written}9\t0/FF\tx\n`)).toEqual(parseHistoryFile(`${corrected}9\t0/FF\tx\n`));
  });

  it('is named by its timeline', () => expect(buildHistoryFileName(31)).toBe('0000001F.history'));
});

it('a segment is named by its timeline, log and place in the log', () => {
  expect(buildSegmentName(1, 0x1_0500_0000n, 16 * Number(MB))).toBe('000000010000000100000005');
  expect(buildSegmentName(31, 0x1_0010_0000n, Number(MB))).toBe('0000001F0000000100000001');
});

describe('the WAL of a server', () => {
  it('has a range for each timeline', () => {
    expect(listTimelineSpans(onThree)).toEqual([
      { timeline: 1, from: 0n, to: 20n },
      { timeline: 2, from: 20n, to: 30n },
      { timeline: 3, from: 30n, to: 40n },
    ]);
  });

  it('belongs to one timeline at each position, and beyond its end to the last', () => {
    expect([0n, 19n, 20n, 29n, 30n, 39n, 40n].map((at) => findTimelineAt(onThree, at))).toEqual([1, 1, 2, 2, 3, 3, 3]);
  });

  it('after a position begins in the middle of a timeline', () => {
    expect(listSpansAfter(onThree, 25n)).toEqual([
      { timeline: 2, from: 25n, to: 30n },
      { timeline: 3, from: 30n, to: 40n },
    ]);
    expect(listSpansAfter(onThree, 30n)).toEqual([{ timeline: 3, from: 30n, to: 40n }]);
    expect(listSpansAfter(onThree, 40n)).toEqual([]);
  });
});

describe('two servers', () => {
  it.each<[string, TimelineHistory, TimelineHistory, object]>([
    ['with the same WAL', onThree, onThree, { relation: 'within' }],
    ['of which the other has more on the same timeline', { ...onThree, end: 39n }, onThree, { relation: 'within' }],
    ['of which the other was promoted at the end of this one', onTwo, onThree, { relation: 'within' }],
    ['of which this one has more on the same timeline', { ...onThree, end: 41n }, onThree, { relation: 'ahead' }],
    ['of which this one was promoted later', onThree, onTwo, { relation: 'diverged', timeline: 2, fork: 30n }],
    [
      'of which the other left this one’s timeline',
      { ...onTwo, end: 35n },
      onThree,
      { relation: 'diverged', timeline: 2, fork: 30n },
    ],
    [
      'that left a timeline at different ends',
      { ...onThree, ancestors: [{ timeline: 1, until: 15n }] },
      onThree,
      { relation: 'diverged', timeline: 1, fork: 15n },
    ],
    ['of different systems', onThree, { ...onThree, systemId: '8' }, { relation: 'unrelated' }],
    ['without a common timeline', onThree, { ...onThree, timeline: 9, ancestors: [] }, { relation: 'unrelated' }],
  ])('%s', (_, local, other, relation) => expect(compareTimelineHistories(local, other)).toEqual(relation));

  it('share the range of their last common timeline', () => {
    expect(findSharedSpan(onThree, onTwo)).toEqual({ timeline: 2, from: 20n, to: 30n });
    expect(findSharedSpan({ ...onTwo, end: 25n }, onThree)).toEqual({ timeline: 2, from: 20n, to: 25n });
    expect(findSharedSpan(onOne, onThree)).toEqual({ timeline: 1, from: 0n, to: 20n });
    expect(findSharedSpan(onOne, { ...onOne, systemId: '8' })).toBeUndefined();
  });
});
