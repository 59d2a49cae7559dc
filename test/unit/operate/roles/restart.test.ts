import { expect, it } from '@jest/globals';
import type { View } from '../../../../lib/pacemaker/cib/region-view.ts';
import { restartPostgres } from '../../../../operate/roles/restart.ts';
import { aView, play, primary, standby, withNode } from './pretend-view.ts';

const region = aView({ parameters: { rep_mode: 'async' } });
const status = { 'pg-status': 'PRI', 'pg-data-status': 'LATEST' };
const restarting = (value: string) => (view: View) =>
  withNode(view, primary('db1', { attributes: { ...status, 'pg-restart': value } }));

it('ends when the agent has recorded the restart and the standby streams', () => {
  let seconds = 0;
  const time = (view: View): View => {
    seconds += 1;
    if (seconds < 3) return restarting('7 from 12')(view);
    const cutOff = standby('db2', { attributes: { 'pg-data-status': 'DISCONNECT' } });
    return withNode(restarting('7 done')(view), seconds < 6 ? cutOff : standby('db2'));
  };
  const { marks, end } = play(restartPostgres('db1', 7), region, { act: (_, view) => restarting('7')(view), time });
  expect([marks, end?.code, seconds]).toEqual([['request'], 0, 6]);
  expect(end?.says).toEqual(['PostgreSQL has restarted on db1, which is still the primary']);
});

it('is not satisfied by an earlier restart', () => {
  const before = restarting('6 done')(region);
  expect(
    play(restartPostgres('db1', 7), before, { act: (mark, view) => (mark === 'request' ? view : before) }).end?.code,
  ).toBe(1);
});

it.each([
  ['that does not react', Infinity],
  ['that is interrupted', 2],
])('withdraws a request %s', (_, stopAfter) => {
  const { marks, end } = play(restartPostgres('db1', 7), region, {
    act: (mark, view) => restarting(mark === 'request' ? '7' : '')(view),
    stopAfter,
  });
  expect([marks, end?.code]).toEqual([['request', 'withdraw'], 1]);
});

it('reports a failover', () => {
  const after = aView({ nodes: [standby('db1'), primary('db2')] });
  const { end } = play(restartPostgres('db1', 7), region, { act: () => after });
  expect(end).toMatchObject({
    code: 1,
    says: ['PostgreSQL did not start on db1: db2 is the primary', expect.anything()],
  });
});

it.each<[string, Partial<View>, string]>([
  ['in maintenance', { maintenance: true, permanentMaintenance: ['m'] }, 'maintenance'],
  ['without replication', { parameters: { rep_mode: 'none' } }, 'rep_mode=async or rep_mode=sync'],
  ['where it does not run', { nodes: [primary('db1', { role: undefined }), standby('db2')] }, 'does not run on db1'],
  ['during another operation', { nodes: [primary('db1', { pendingOperation: 'demote' }), standby('db2')] }, 'demote'],
  ['of a standby without a primary', { nodes: [standby('db1'), standby('db2')] }, 'no primary'],
])('is refused %s', (_, changes, because) =>
  expect(restartPostgres('db1', 7).plan({ ...region, ...changes })).toMatchObject({
    refused: expect.stringContaining(because),
  }),
);

it('says when commits wait', () => {
  const wait = (rep_mode: string, node: string) =>
    restartPostgres(node, 7).plan({ ...region, parameters: { rep_mode } });
  expect(wait('async', 'db2')).toMatchObject({ wait: 'not at all' });
  expect(wait('sync', 'db2')).toMatchObject({ wait: expect.stringContaining('until db2 streams again') });
  expect(wait('sync', 'db1')).toMatchObject({ wait: expect.stringContaining('must reconnect') });
});
