import { expect, test } from '@jest/globals';
import { listReplacing } from '../../../backup/integrity/expiry.ts';

const backups = ['A', 'Aa', 'B', 'Bb', 'C'].map((id) => ({ id, parent: id.length > 1 ? id[0] : undefined }));

test.each([
  [[], 'A Aa B Bb C'],
  [['Aa', 'A'], 'B Bb C'],
  [['Bb', 'Aa', 'A'], 'B C'],
  [['Bb', 'B'], 'C'],
  [['Bb'], 'C'],
])('before %j expire, %s must be intact', (ids, judged) => {
  expect(listReplacing(backups, ids).map(({ id }) => id)).toEqual(judged.split(' '));
});
