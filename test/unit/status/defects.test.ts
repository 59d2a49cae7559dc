import { expect, it } from '@jest/globals';
import type { Defect } from '../../../status/facts/topics/server.ts';
import { compareDefects } from '../../../status/judge/servers/fitness.ts';
import { regionRemedies } from '../../../status/judge/servers/remedies.ts';

const own: Defect = { code: 'SOFTWARE_MISSING', subject: 'library a', says: 'a is missing', todo: '', relative: true };

it.each<[string, Partial<Defect>, number]>([
  ['the same one in other words', { says: 'there is no a' }, 0],
  ['another one in the same words', { subject: 'library b' }, 1],
  ['the same one, published by cfha 1.3.0', { subject: undefined }, 0],
])('judges a relative defect of a standby whose primary has %s', (_, other, count) => {
  const primary = { node: 'db1', defects: [{ ...own, ...other }] };
  expect(compareDefects({ node: 'db2', defects: [own] }, primary, regionRemedies)).toHaveLength(count);
});
