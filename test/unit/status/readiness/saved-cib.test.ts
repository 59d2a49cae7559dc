import { expect, it } from '@jest/globals';
import { parseCib } from '../../../../lib/pacemaker/cib/sections.ts';
import { createSaveJudge } from '../../../../watcher/measure/saved-cib.ts';

const cib = (epoch: number, id = epoch) =>
  `<cib epoch="${epoch}"><configuration><nodes><node id="${id}"/></nodes></configuration><status/></cib>`;

it.each([
  ['stands still', [cib(5), cib(5), cib(5), cib(9)], [true, true, false, true]],
  ['is missing', ['', '', ''], [true, true, false]],
  ['follows late', [cib(5), cib(6), cib(7)], [true, true, true]],
  ['lacks only a new epoch', [cib(8, 9), cib(8, 9), cib(8, 9)], [true, true, true]],
  ['is newer than the last reading', [cib(10), cib(10), cib(10)], [true, true, true]],
])('judges a saved CIB that %s', (_, texts, verdicts) => {
  const judge = createSaveJudge();
  const live = parseCib(cib(9));
  expect(texts.map((saved, n) => judge(saved, live, n * 10_000))).toEqual(verdicts);
});
