import { expect, test } from '@jest/globals';
import type { HistoryFile } from '../../../../../lib/postgres/wal/timeline-fit.ts';
import { isOwnTimeline } from '../../../../../backup/wal/archive-contents/lineage.ts';

const first = { timeline: 1, until: 100n };
const second = { timeline: 2, until: 200n };
const own: HistoryFile = { timeline: 4, ancestors: [first, second] };

test.each<[string, HistoryFile, boolean]>([
  ['the current timeline', own, true],
  ['the parent', { timeline: 2, ancestors: [first] }, true],
  ['the first timeline', { timeline: 1, ancestors: [] }, true],
  ['a sibling that branched off at the same position', { timeline: 3, ancestors: [first, second] }, false],
  ['another promotion to the same number', { timeline: 4, ancestors: [first, { ...second, until: 201n }] }, false],
  ['the same number with another parent', { timeline: 4, ancestors: [first, { ...second, timeline: 3 }] }, false],
  ['a child', { timeline: 5, ancestors: [first, second, { timeline: 4, until: 300n }] }, false],
])('the history of a server, compared with %s', (_name, other, isOwn) => expect(isOwnTimeline(own, other)).toBe(isOwn));
