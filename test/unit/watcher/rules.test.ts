import { describe, expect, it } from '@jest/globals';
import type { NodeView, View } from '../../../lib/pacemaker/cib/region-view.ts';
import {
  findFenceablePrimary,
  findLostPrimary,
  findReasonNotToReport,
  findReasonNotToAct,
  parseLinkChange,
} from '../../../watcher/act/rules.ts';

const healthy = { online: true, standby: false, attributes: {}, failures: 0, failing: false, monitored: true };
const buildNode = (name: string, role: NodeView['role']): NodeView => ({
  ...healthy,
  name,
  role,
  reason: undefined,
  failedAt: undefined,
  pendingOperation: undefined,
});

function buildView(primary: Partial<NodeView> = {}, more: Partial<View> = {}): View {
  return {
    resource: 'postgresql',
    clone: 'postgresql-clone',
    parameters: {},
    meta: {},
    quorate: true,
    stonith: true,
    maintenance: false,
    permanentMaintenance: [],
    devices: [],
    fenceSetup: { nodes: [], devices: [], topology: {}, watchdog: false },
    vip: undefined,
    bans: [],
    nodes: [{ ...buildNode('db1', 'Promoted'), ...primary }, buildNode('DB2', 'Unpromoted')],
    ...more,
  };
}

const unmanaged: readonly (readonly [string, View])[] = [
  ['maintenance mode', buildView({}, { maintenance: true })],
  ['an unmanaged resource', buildView({}, { meta: { 'is-managed': 'no' } })],
  ['a node without monitors', buildView({ monitored: false })],
];

describe('a dead or frozen server', () => {
  it('of a healthy primary has no exemption', () => {
    expect(findReasonNotToAct({ view: buildView(), node: 'db1' })).toBeUndefined();
  });

  it.each([
    ...unmanaged,
    ['a standby', buildView({ role: 'Unpromoted' })],
    ['a demotion', buildView({ pendingOperation: 'demote' })],
    ['a recorded failure', buildView({ failing: true })],
  ])('is left alone with %s', (_, view) => {
    expect(findReasonNotToAct({ view, node: 'db1' })).toEqual(expect.any(String));
  });
});

it.each([
  ['1', 0, true],
  ['2', 0, false],
  ['2', 1, true],
  ['INFINITY', 0, false],
])('with migration-threshold %s and %d failures, a death is reported: %s', (threshold, failures, isReported) => {
  const view = buildView({ failures }, { meta: { 'migration-threshold': threshold } });
  expect(findReasonNotToReport({ view, node: 'db1' }) === undefined).toBe(isReported);
});

describe('a silent node', () => {
  it('is queried by the standby if it has the primary', () => {
    expect(findFenceablePrimary({ view: buildView(), node: 'db2' })).toBe('db1');
  });

  it('is never this node', () => {
    expect(findFenceablePrimary({ view: buildView(), node: 'DB1' })).toBeUndefined();
  });

  it.each([
    ...unmanaged,
    ['a shutdown', buildView({ online: false, role: undefined })],
    ['disabled fencing', buildView({}, { stonith: false })],
    ['three nodes', buildView({}, { nodes: [...buildView().nodes, buildNode('db3', 'Unpromoted')] })],
  ])('is left to Pacemaker with %s', (_, view) => {
    expect(findFenceablePrimary({ view, node: 'db2' })).toBeUndefined();
  });
});

it.each([
  ['  [KNET  ] host: host: 1 has no active links', 'lost'],
  ['  [KNET  ] rx: host: 1 link: 0 is up', 'back'],
  // A second ring may still work.
  ['  [KNET  ] link: host: 1 link: 0 is down', undefined],
])('the line "%s" of Corosync reports: %s', (line, change) => {
  expect(parseLinkChange(line)).toBe(change);
});

it.each<[Partial<NodeView>, Partial<View>, string | undefined]>([
  [{}, {}, 'db1'],
  [{ corosyncId: '3' }, {}, undefined],
  [{ attributes: { maintenance: 'true' } }, {}, undefined],
  [{}, { quorate: false }, undefined],
  [{}, { meta: { 'is-managed': 'false' } }, undefined],
])('with the primary %j in the region %j, ends the suspension of %s', (primary, more, target) =>
  expect(findLostPrimary({ view: buildView({ corosyncId: '1', ...primary }, more), node: 'DB2' }, '1')).toBe(target),
);

it('skips no delay without quorum', () =>
  expect(findFenceablePrimary({ view: buildView({}, { quorate: false }), node: 'DB2' })).toBeUndefined());
