import { expect, it } from '@jest/globals';
import { listLeftBehind } from '../../../../backup/rules/retention.ts';
import { selectSiteFilesToPrune, type SitePruningFacts } from '../../../../sites/archive/retention.ts';
import {
  aBackup,
  aFile,
  afterFailover,
  anArchive,
  aPrimary,
  day,
  middleOf,
  nameOf,
  segmentsOf,
} from './pretend-archives.ts';

const segments = segmentsOf(2, 5, 30);

function listRemoved(more: Partial<SitePruningFacts>): readonly string[] {
  const usual = { ...anArchive(segments), server: aPrimary, history: afterFailover, mirrored: [], nowMs: 30 * day };
  const pruning = selectSiteFilesToPrune({ ...usual, ...more }, 7);
  if ('refused' in pruning) throw new Error(pruning.refused);
  return pruning.remove.map(({ name }) => name);
}

const copyAt = (segment: number) => aFile(`${nameOf(2, segment)}.00000028.backup`, segment * day);

it.each<[string, Partial<SitePruningFacts>, number]>([
  ['seven days', {}, 23],
  ['seven days before the newest file, if the clock has jumped', { nowMs: 900 * day }, 23],
  ['a slot', { server: { ...aPrimary, slots: [{ who: 'cfha_global', from: middleOf(9) }] } }, 9],
  ['a standby', { server: { ...aPrimary, standbys: [{ who: 'db1', from: middleOf(8) }] } }, 8],
  ['every backup of the site', { ...anArchive(segments, [aBackup(2, 7), aBackup(2, 20)]) }, 7],
  ['the only backup, which is in the mirror', { mirrored: [aBackup(2, 10)] }, 10],
  ['the site’s backup that replaces it', { ...anArchive(segments, [aBackup(2, 20)]), mirrored: [aBackup(2, 10)] }, 20],
  ['a recent backup of another program', anArchive([...segments, copyAt(18)]), 18],
  ['a standby whose last restartpoint is on the previous timeline', { server: { ...aPrimary, timeline: 1 } }, 23],
])('WAL stays for %s', (_, facts, oldest) => {
  expect(listRemoved(facts).at(-1)).toBe(nameOf(2, oldest - 1));
});

it('the copy for a standby does not retain WAL for ever', () => {
  const removed = listRemoved(anArchive([...segments, copyAt(10)]));
  expect(removed).toEqual([copyAt(10).name, ...segmentsOf(2, 5, 22).map(({ name }) => name)]);
});

it('a server that is behind the archive’s timeline removes nothing', () => {
  expect(() => listRemoved({ history: { timeline: 1, ancestors: [] } })).toThrow('another server has been promoted');
});

it('missing WAL is no damage after a former primary’s expired backup, or without a mirror', () => {
  const former = aBackup(1, 3);
  const list = (days: number, seesOtherSite: boolean) =>
    listLeftBehind(
      { backups: [former, aBackup(2, 10), aBackup(2, 20)], lineage: afterFailover },
      { sinceMs: days * day, seesOtherSite },
    );
  expect([list(8, true), list(23, true), list(8, false)]).toEqual([[], [former.id], [former.id]]);
});
