import { expect, it } from '@jest/globals';
import type { View } from '../../../../lib/pacemaker/cib/region-view.ts';
import { isWindowOpen } from '../../../../lib/units/time-window.ts';
import {
  addReturnLook,
  findReasonToWait,
  type ReturnFacts,
  type ReturnMemory,
} from '../../../../watcher/act/placement/return-rules.ts';
import { findReturnWarnings } from '../../../../status/judge/cluster/placement.ts';
import { aView, standby, withNode } from '../../operate/roles/pretend-view.ts';

const idle = { work: { value: [] } };
const healthy = {
  view: aView(),
  preference: { node: 'DB2', healthy_for: 600 },
  measurements: { db1: idle, db2: idle },
};

/** Returns the second at which the return begins; or why it still waits after 12 hours. */
function findStart(changesAt: (second: number) => Partial<ReturnFacts>, step = 10): number | string | undefined {
  let memory: ReturnMemory | undefined;
  for (let second = 0; ; second += step) {
    const facts = { ...healthy, nowMs: second * 1000, ...changesAt(second) };
    memory = addReturnLook(memory, facts, second * 1000);
    const reason = findReasonToWait(memory, facts);
    if (reason === undefined || second > 43_200) return reason ?? second;
  }
}

const afterReturns = (count: string): View =>
  withNode(
    aView({ meta: { 'cfha-preferred-primary': 'db2' } }),
    standby('db2', { attributes: { ...standby('db2').attributes, 'cfha-returns': count } }),
  );

it('waits longer after each return, and stops after the third', () => {
  const views = ['0', '1', '2', '3'].map(afterReturns);
  expect(views.map((view) => findStart(() => ({ view })))).toEqual([
    600,
    2400,
    9600,
    '3 returns have not lasted a day',
  ]);
  expect(views.map((view) => findReturnWarnings(view).length)).toEqual([0, 0, 0, 1]);
});

it.each([withNode(aView(), standby('db2', { failures: 1 })), aView({ maintenance: true })])(
  'counts again after a failure or pause %#',
  (view) => {
    expect(findStart((second) => (second === 500 ? { view } : {}))).toBe(1100);
  },
);

it('takes no time without looks for health', () => {
  expect(findStart(() => ({}), 700)).toBe('DB2 must first be healthy for 600 s');
});

it('waits for the end of other work, and for the window', () => {
  const measurements = { db1: idle, db2: { work: { value: ['drills'] } } };
  expect(findStart((second) => (second <= 1000 ? { measurements } : {}))).toBe(1030);
  expect(
    findStart(() => ({ preference: { ...healthy.preference, window: { hours: '03:00-04:00', time_zone: '+01' } } })),
  ).toBe(7200);
});

it.each<[string, Partial<ReturnFacts>]>([
  ['paused', { view: aView({ maintenance: true }) }],
  ['site', { view: aView({ siteRole: 'leading' }) }],
  ['scheduled', { view: aView({ schedule: { at: 1, to: 'db2', by: '', node: 'db1', result: undefined } }) }],
  ['constraint', { view: aView({ bans: [{ id: 'cfha-switchover', node: 'db1', avoids: true, bans: false }] }) }],
  ['db3 is out of service', { view: aView({ nodes: [...aView().nodes, standby('db3', { online: false })] }) }],
  ['does not stream', { view: withNode(aView(), standby('db2', { attributes: {} })) }],
  ['db2 publishes no measurements', { measurements: { db1: idle } }],
])('never returns: %s', (reason, changes) => {
  expect(findStart(() => changes)).toContain(reason);
});

it.each([
  ['2027-01-02T01:00+01:00', false],
  ['2027-01-02T21:59+01:00', false],
  ['2027-01-02T22:00+01:00', true],
  ['2027-01-03T03:59+01:00', true],
  ['2027-01-03T04:00+01:00', false],
  ['2027-01-04T01:00+01:00', true],
  ['2027-01-04T23:00+01:00', false],
  ['2027-03-28T03:59+02:00', true],
  ['2027-03-28T04:00+02:00', false],
])('a window from Saturday and Sunday evening is open at %s: %s', (time, isOpen) => {
  expect(
    isWindowOpen({ days: ['sat', 'sun'], hours: '22:00-04:00', time_zone: 'Europe/Berlin' }, Date.parse(time)),
  ).toBe(isOpen);
});

it('counts from a failure that was cleared between two looks', () => {
  const attributes = { ...standby('db2').attributes, 'cfha-last-failure': '500 1 the postmaster has died' };
  const view = withNode(aView(), standby('db2', { attributes }));
  expect(findStart((second) => (second > 500 ? { view } : {}))).toBe(1100);
});
