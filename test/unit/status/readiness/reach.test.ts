import { expect, it } from '@jest/globals';
import { findUnreachableStandbys } from '../../../../status/judge/servers/reach.ts';
import { aRegion, aView, primary, standby } from '../../operate/pretend-view.ts';

const measurements = {
  db1: { reach: { value: { port: 5432, silent: { db2: 'ECONNREFUSED' } } } },
  db2: { reach: { value: { port: 5432, silent: {} } } },
};

it.each([
  ['HS:alone', ['SERVER_SILENT']],
  ['STOP', []],
])('judges the closed port of a standby with the status %s', (status, codes) => {
  const node = { ...standby('db2'), attributes: { 'pg-status': status, 'pg-data-status': 'DISCONNECT' } };
  const problems = findUnreachableStandbys(aRegion(aView({ nodes: [primary('db1'), node] }), { measurements }));
  expect(problems.map(({ code }) => code)).toEqual(codes);
});
