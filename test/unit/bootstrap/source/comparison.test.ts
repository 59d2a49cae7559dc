import { expect, it } from '@jest/globals';
import {
  listLosses,
  listRemarks,
  parseInventory,
  requireNoLoss,
} from '../../../../bootstrap/source/copy/comparison.ts';

const inventory = (...lines: string[]) => parseInventory(lines.join('\n').replaceAll('|', '\t'));

it.each([
  ['rows|t in shop|5 checksum 1', 'rows|t in shop|5', []],
  ['rows|t in shop|5', 'rows|u in shop|5', ['rows t in shop is missing']],
  [
    'rows|t in shop|5 checksum 1',
    'rows|t in shop|5 checksum 2',
    ['rows in shop: the source has t: 5 checksum 1, and the copy has t: 5 checksum 2'],
  ],
  ['sequence|s|1', 'sequence|s|1.0', ['sequence: the source has s: 1, and the copy has s: 1.0']],
  ['password|anna|secret', 'password|anna|other', ['password anna differs']],
  ['role|\udce9|', 'role|\udce8|', ['role \udce9 is missing']],
])('compares %j with %j', (source, copy, losses) => {
  expect(listLosses(inventory(`must|${source}`), inventory(`must|${copy}`))).toEqual(losses);
});

it('names what is kept and what is lost, but no setting whose value the copy hides or has by default', () => {
  const source = inventory('may|slot|a|', 'may|slot|b|', 'may|server setting|x|1', 'may|server setting|y|1');
  const copy = inventory('may|slot|a|', 'has|server setting|x|?', 'has|server setting|y|1');
  expect(listRemarks(source, copy)).toEqual([
    { kind: 'kept slot', name: 'a' },
    { kind: 'lost slot', name: 'b' },
  ]);
});

it('fails with the first four losses', () => {
  const source = inventory(...[1, 2, 3, 4, 5, 6].map((n) => `must|role|r${n}|`));
  expect(() => requireNoLoss(source, [], 'Repeat')).toThrow(/source\. Repeat\n(role r\d is missing\n){4}and 2 more$/);
});
