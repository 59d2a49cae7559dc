import { expect, it } from '@jest/globals';
import { findUnfitPrimary } from '../../../status/judge/servers/fitness.ts';
import { aRegion, aView } from '../operate/roles/pretend-view.ts';

const citext = { code: 'SOFTWARE_MISSING', says: 'the library citext is missing', todo: 'install it', relative: true };

const measure = (role: string, defects: readonly object[]) => ({
  server: { role, value: { defects, sorting: {}, rules: [], own: [], unloaded: false, pending: [] } },
});

it.each([
  ['has', [], ['on db1, the library citext is missing']],
  ['lacks too', [citext], []],
])('judges a primary without a library that its standby %s', (_, ofStandby, warnings) => {
  const measurements = { db1: measure('Promoted', [citext]), db2: measure('Unpromoted', ofStandby) };
  expect(findUnfitPrimary(aRegion(aView(), { measurements })).map(({ says }) => says)).toEqual(warnings);
});
