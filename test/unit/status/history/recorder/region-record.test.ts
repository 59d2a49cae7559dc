import { expect, it } from '@jest/globals';
import { buildRegionRecord } from '../../../../../status/present/region-record.ts';
import type { StandbyLag } from '../../../../../status/facts/facts.ts';
import type { View } from '../../../../../lib/pacemaker/cib/region-view.ts';
import { aNodeView, aView, primary, standby } from '../../../operate/roles/pretend-view.ts';
import { buildRegionState } from '../../../../../status/report/region-state.ts';

const now = new Date(1_764_050_012_000);
const corosync = { name: 'region1', nodes: [{ name: 'DB1', address: '10.0.0.11' }], twoNode: true, waitForAll: true };
const record = (changes: Partial<View>, lags?: readonly StandbyLag[]) =>
  buildRegionRecord(
    buildRegionState(aView(changes), { local: undefined, lags, fencing: undefined, now, node: 'db1', corosync }),
  );
const synchronous = (state: string) => standby('db2', { attributes: { 'pg-data-status': `STREAMING|${state}` } });
const behind = [{ node: 'db2', bytes: 512, seconds: 0 }];

it('has the answers of cfha status', () => {
  expect(record({})).toMatchObject({ name: 'region1', node: 'db1', writable: true, problems: [], todo: null });
  const lost = record({ nodes: [primary('db1'), aNodeView('db2', { online: false, role: undefined })] });
  expect(lost).toMatchObject({ writable: true, problems: [{ code: 'NODE_OFFLINE' }], lossBytes: null });
  expect(lost.todo).toContain('pcs cluster start db2');
});

it.each([
  ['SYNC', 'sync', 0],
  ['QUORUM', 'quorum', 0],
  ['ASYNC', 'async', 512],
  ['POTENTIAL', 'async', 512],
] as const)('knows what is lost with a standby that is %s', (state, sync, lossBytes) => {
  const { nodes, lossBytes: found } = record({ nodes: [primary('db1'), synchronous(state)] }, behind);
  expect([nodes[1]?.sync, found]).toEqual([sync, lossBytes]);
  expect(nodes[0]).toMatchObject({ address: '10.0.0.11', role: 'primary', sync: null });
});
