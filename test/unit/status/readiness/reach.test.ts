import { expect, it } from '@jest/globals';
import { findUnfitness } from '../../../../status/judge/fitness.ts';
import { findUnreachableStandbys } from '../../../../status/judge/servers/reach.ts';
import { aRegion, aView, primary, standby } from '../../operate/roles/pretend-view.ts';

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

it('blames the one standby of two that does not reach the virtual IP', () => {
  const probing = (error?: string) => ({
    reach: { value: { port: 5432, silent: {}, address: { owner: 'db1', ip: '10.77.0.100', error } } },
  });
  const view = aView({ nodes: [primary('db1'), standby('db2'), standby('db3')] });
  const region = aRegion(view, { measurements: { db2: probing('ETIMEDOUT'), db3: probing() } });
  expect(['db2', 'db3'].map((node) => findUnfitness(region, node)?.code)).toEqual(['PROMOTION_BLOCKED', undefined]);
});
