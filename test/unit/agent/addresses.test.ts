import { describe, expect, it } from '@jest/globals';
import { decide, type Action } from '../../../agent/decide.ts';
import type { AddressFacts, ServerState, Snapshot } from '../../../agent/snapshot.ts';
import { describeStep } from '../../../agent/steps.ts';
import { parseCib } from '../../../lib/pacemaker/cib/sections.ts';
import { listDueAddresses } from '../../../lib/pacemaker/placement/due-addresses.ts';
import { listPrimaryAddresses } from '../../../lib/pacemaker/placement/primary-addresses.ts';
import { aCall, aNode, aSnapshotOfEachState, history } from './pretend-region.ts';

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

describe('an early address', () => {
  const early = [{ address: '192.0.2.1', device: 'eth0' }];
  const state = (name: string, last: string) =>
    `<node_state uname="${name}" in_ccm="true" crmd="online" join="member" expected="member"><lrm><lrm_resources><lrm_resource id="a"><lrm_rsc_op ${last}/></lrm_resource></lrm_resources></lrm></node_state>`;
  const stop = 'operation="stop" call-id="9" rc-code="0"';
  const text = `<cib have-quorum="1"><configuration><crm_config/><nodes><node uname="db1"/><node uname="db2"/></nodes>
<resources>${clone}${vip('a', { ip: '192.0.2.1', cidr_netmask: '24' })}</resources><constraints>${bind('a')}<rsc_order first="ms" then="a"/></constraints>
</configuration><status>${state('db1', stop)}${state('db2', 'operation="monitor" call-id="1" rc-code="7"')}</status></cib>`;
  const countDue = (from: string, to: string) => listDueAddresses(parseCib(text.replace(from, to)), owner, 0).length;
  const option = (name: string, value: string) =>
    `<crm_config><cluster_property_set><nvpair name="${name}" value="${value}"/></cluster_property_set></crm_config>`;

  it('is due after its stop, or after the fencing of its node', () => {
    expect(countDue('', '')).toBe(1);
    expect(countDue(state('db1', stop), '<node_state uname="db1" in_ccm="false" expected="down"/>')).toBe(1);
  });

  it.each([
    [stop, 'operation="start" call-id="9" rc-code="0"'],
    [stop, 'operation="stop" call-id="-1" rc-code="193"'],
    [stop, 'operation="stop" call-id="9" rc-code="1"'],
    [`<lrm_rsc_op ${stop}/>`, ''],
    ['in_ccm="true"', 'in_ccm="false"'],
    ['have-quorum="1"', 'have-quorum="0"'],
    ['<crm_config/>', option('stonith-enabled', 'false')],
    ['<crm_config/>', option('maintenance-mode', 'true')],
    ['</primitive>', `${pairs('meta', { 'target-role': 'Stopped' })}$&`],
    ['</primitive>', `${pairs('meta', { 'is-managed': 'false' })}$&`],
    ['</primitive>', `${pairs('instance', { lvs_support: 'true' })}$&`],
    ['value="24"', 'value="32"'],
    ['first="ms"', 'first="pooler"'],
    [bind('a'), ''],
    ['</constraints>', '<rsc_location rsc="a" node="db2" score="-INFINITY"/>$&'],
  ])('is not due if %s becomes %s', (from, to) => {
    expect(countDue(from, to)).toBe(0);
  });

  it('follows the records of a promotion', () => {
    const nodes = { db1: aNode('db1', { timeline: history, promoting: 'yes', acceptLoss: '1' }, { role: 'Promoted' }) };
    const snapshot = { ...aSnapshotOfEachState.primary, cluster: { nodes, quorate: true, fencing: true } };
    expect(listSteps('promote', snapshot, { held: [], isClosed: false, due: early }).slice(0, 4)).toEqual([
      'set dataStatus of db1 to LATEST',
      'delete promoting of db1',
      'delete acceptLoss of db1',
      'add early address',
    ]);
  });

  it.each(['demote', 'stop'] as const)('is removed by a %s, after the shutdown', (action) => {
    const facts = { held, isClosed: false, early };
    expect(listSteps(action, aSnapshotOfEachState.primary, facts)).not.toContain('remove early address');
    expect(listSteps(action, aSnapshotOfEachState.stopped, facts)).toContain('remove early address');
  });
});
