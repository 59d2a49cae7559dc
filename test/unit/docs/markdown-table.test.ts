import { expect, test } from '@jest/globals';
import { replaceRepeatedCells } from '../../../scripts/markdown-table.ts';

const long = 'a text that has more than seven words';

test('a repeated long cell names the first row that has it, with a link if that row has an anchor', () => {
  const rows = [
    ['<a id="A"></a>`A`', long, 'a'],
    ['`B`', long, long],
    ['`C`', long, long],
  ];
  expect(replaceRepeatedCells(rows)).toEqual([
    rows[0],
    ['`B`', 'as for [`A`](#A)', long],
    ['`C`', 'as for [`A`](#A)', 'as for `B`'],
  ]);
});

test.each(['a short text', `See ${long}`])('the repeated cell "%s" stays', (cell) => {
  const rows = [
    ['A', cell],
    ['B', cell],
  ];
  expect(replaceRepeatedCells(rows)).toEqual(rows);
});
