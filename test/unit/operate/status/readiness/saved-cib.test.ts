import { expect, it } from '@jest/globals';
import { createSaveJudge } from '../../../../../operate/readiness/saved-cib.ts';

it.each([
  ['stands still', [5, 5, 5, 9], [true, true, false, true]],
  ['follows late', [5, 6, 7, 8], [true, true, true, true]],
  ['is newer than the last reading', [10, 10, 10, 10], [true, true, true, true]],
])('judges a saved CIB that %s', (_, epochs, verdicts) => {
  const judge = createSaveJudge();
  expect(epochs.map((saved, n) => judge({ live: 9, saved }, n * 10_000))).toEqual(verdicts);
});
