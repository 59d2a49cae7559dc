// A wrong clock neither removes the backups nor stops the jobs.
import { expect, it } from '@jest/globals';
import { selectNewestMarker } from '../../../backup/rules/marker.ts';
import { dayMs, limitExpiry, listExpiredByAge } from '../../../backup/rules/retention.ts';
import { selectDailyPart } from '../../../backup/rules/schedule.ts';
import { orderBackups } from '../../../backup/rules/target.ts';
import { findNewestJobResult } from '../../../meta/job-results.ts';

const lineage = { timeline: 1, ancestors: [] };
/** The backups in the order in which they were taken, each with the day that the clock showed. */
const makeBackups = (days: readonly number[], bytes = 1) =>
  days.map((day, n) => ({ id: `b${n}`, endedMs: day * dayMs, timeline: 1, end: BigInt(n), bytes }));

it.each<[string, readonly number[], number, string]>([
  ['a right clock', [10, 11, 12, 13, 14], 14.9, 'b0'],
  ['a clock that is a year ahead', [10, 11, 12, 13, 14], 380, 'b1,b0'],
  ['a backup from the future', [10, 380, 11, 13, 14], 15, 'b1,b0'],
  ['a last backup from the future', [12, 13, 14, 380], 15, ''],
  ['a last backup from the past', [12, 13, 14, 1], 15, ''],
  ['many backups on one day', [10, 10.1, 10.2, 10.3, 14], 15, 'b2,b1,b0'],
  ['a long pause', [1, 10, 14], 15, 'b0'],
])('with %s, the right backups expire', (_, days, today, expired) => {
  const catalog = { backups: makeBackups(days), unreadable: [] };
  const old = listExpiredByAge(catalog, lineage, { nowMs: today * dayMs, keepDays: 3 });
  expect(limitExpiry(old, catalog.backups, today * dayMs).join()).toBe(expired);
});

it.each<[string, (n: number) => string, string]>([
  ['differential backups expire before their full one', () => 'b0', 'b2,b1'],
  ['a chain of incremental backups expires at once', (n) => `b${n - 1}`, 'b4,b3,b2,b1,b0'],
])('%s', (_, nameBasis, removed) => {
  const backups = makeBackups([1, 2, 3, 4, 5, 6]).map((one, n) =>
    n % 5 === 0 ? one : { ...one, parent: 'b0', basis: nameBasis(n) },
  );
  expect(limitExpiry(['b4', 'b3', 'b2', 'b1', 'b0'], backups, 380 * dayMs).join()).toBe(removed);
});

it('backups are ordered by their WAL', () => {
  const byTime = makeBackups([10, 380, 12]).toSorted((a, b) => a.endedMs - b.endedMs);
  expect(orderBackups(byTime, lineage).map(({ id }) => id)).toEqual(['b0', 'b1', 'b2']);
});

it('a result from the future is not the newest', () => {
  const nodes = [
    { name: 'db1', attributes: { 'cfha-backup': '90000000 90000000 ok' } },
    { name: 'db2', attributes: { 'cfha-backup': '1000 1000 ok' } },
  ];
  expect(findNewestJobResult(nodes, 'backup', 2_000_000)).toMatchObject({ node: 'db2', succeededAt: 1000 });
});

it('the newest marker is the latest of the own cluster', () => {
  const markers = [
    { token: '7:b', at: '2026-12-19 11:00:00+01', archived: 20n },
    { token: 'of-an-earlier-release', at: '2026-12-19 09:00:00+00', archived: 30n },
    { token: 'dumped', at: '2026-12-19 12:00:00+00', archived: 900n },
    { token: '8:a', at: '2026-12-19 13:00:00+00', archived: 5n },
  ];
  expect(selectNewestMarker(markers, { systemId: '7', end: 100n })?.token).toBe('7:b');
  expect(selectNewestMarker(markers, { systemId: '9', end: 100n })?.token).toBe('of-an-earlier-release');
});

it('the daily check reads all of a small store, and one backup of a large one', () => {
  const days = [1, 2, 3, 4, 5, 6, 7, 8, 9];
  expect(selectDailyPart(makeBackups(days, 1024 ** 3))).toBeUndefined();
  expect(selectDailyPart(makeBackups(days, 1024 ** 4))?.id).toBe('b4');
});
