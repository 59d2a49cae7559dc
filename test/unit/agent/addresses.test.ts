import { describe, expect, it } from '@jest/globals';
import { decide, type Action } from '../../../agent/decide.ts';
import type { AddressFacts, ServerState, Snapshot } from '../../../agent/snapshot.ts';
import { describeStep } from '../../../agent/steps.ts';
import { parseCib } from '../../../lib/pacemaker/cib/sections.ts';
import { listPrimaryAddresses } from '../../../lib/pacemaker/placement/primary-addresses.ts';
import { aCall, aSnapshotOfEachState } from './pretend-region.ts';

const held = ['192.0.2.1', '2001:db8::1'];
const listSteps = (action: Action, snapshot: Snapshot, addresses: AddressFacts) =>
  decide(action, { ...snapshot, addresses }, aCall({ demote_to: 'standby' })).steps.map(describeStep);

describe('the closure', () => {
  const stopped = { ...aSnapshotOfEachState.stopped, cleanShutdown: true };

  it.each(['demote', 'start'] as const)('precedes the standby of a %s, if the node has an address', (action) => {
    expect(listSteps(action, stopped, { held, isClosed: false }).slice(-2).join()).toMatch(
      /^close addresses,start server/,
    );
    expect(listSteps(action, stopped, { held: [], isClosed: false })).not.toContain('close addresses');
  });

  it.each<[Action, ServerState, AddressFacts['held'], boolean]>([
    ['monitor', 'standby', held, false],
    ['monitor', 'standby', undefined, false],
    ['demote', 'standby', held, false],
    ['monitor', 'standby', [], true],
    ['promote', 'primary', held, true],
    ['stop', 'stopped', held, true],
  ])('%s, %s, with %j: ends it: %s', (action, state, own, ends) => {
    const steps = listSteps(action, aSnapshotOfEachState[state], { held: own, isClosed: true });
    expect(steps.includes('open addresses')).toBe(ends);
  });
});

const pairs = (kind: string, values: Record<string, string>) =>
  `<${kind}_attributes>${Object.entries(values)
    .map(([name, value]) => `<nvpair name="${name}" value="${value}"/>`)
    .join('')}</${kind}_attributes>`;
const vip = (id: string, values: Record<string, string>, more = '') =>
  `<primitive id="${id}" class="ocf" provider="heartbeat" type="IPaddr2">${pairs('instance', values)}${more}</primitive>`;
const clone = '<clone id="ms"><primitive id="pg"/></clone>';
const bind = (id: string, role = 'Promoted', score = 'INFINITY') =>
  `<rsc_colocation rsc="${id}" with-rsc="ms" with-rsc-role="${role}" score="${score}"/>`;
const owner = { resource: 'pg', masterIp: '192.0.2.1' };

it.each([
  ['', 'a'],
  [bind('b', 'Master') + bind('g'), 'a b c'],
  [bind('b', 'Unpromoted') + bind('g', 'Promoted', '100'), 'a'],
  [`${bind('a')}<rsc_colocation rsc="b" with-rsc="a" score="INFINITY"/>`, 'a b'],
  [
    `<rsc_colocation score="INFINITY"><resource_set><resource_ref id="b"/></resource_set><resource_set role="Master"><resource_ref id="ms"/></resource_set></rsc_colocation>`,
    'a b',
  ],
])('the primary’s addresses with %s', (constraints, ids) => {
  const resources = `${clone}${vip('a', { ip: '192.0.2.1' })}${vip('b', { ip: '2001:db8::1' })}<group id="g">${vip('c', { ip: '192.0.2.3' })}</group>`;
  const cib = parseCib(
    `<cib><configuration><resources>${resources}</resources><constraints>${constraints}</constraints></configuration></cib>`,
  );
  expect(listPrimaryAddresses(cib, owner).map(({ id }) => id)).toEqual(ids.split(' '));
});
