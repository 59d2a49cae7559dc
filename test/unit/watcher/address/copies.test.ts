import os from 'node:os';
import { describe, expect, it, jest } from '@jest/globals';
import type { Exec } from '../../../../lib/host/processes/exec.ts';
import type { View } from '../../../../lib/pacemaker/cib/region-view.ts';
import { parseCib } from '../../../../lib/pacemaker/cib/sections.ts';
import { findOtherHolder, listRegionAddresses, type Region } from '../../../../watcher/act/address/addresses.ts';
import { aView, primary, standby } from '../../operate/roles/pretend-view.ts';

const address = '192.0.2.1';

const onLoopback = { lo: [{ address, internal: true }] };
const onBoth = { ...onLoopback, 'eth0:1': [{ address, internal: false }] };
const networkInterfaces = jest.fn<() => object>(() => onBoth);
jest.unstable_mockModule('node:os', () => ({ ...os, networkInterfaces }));
const { createCopyTask } = await import('../../../../watcher/act/address/copy-task.ts');
const { belongsHere } = await import('../../../../watcher/act/connections/task.ts');

const pair = (set: string, name: string, value: string) =>
  `<${set}_attributes><nvpair name="${name}" value="${value}"/></${set}_attributes>`;
const primitive = (id: string, ip: string, more = '') =>
  `<primitive id="${id}" class="ocf" provider="heartbeat" type="IPaddr2">${pair('instance', 'ip', ip)}${more}</primitive>`;
const operation = (name: string, call = 5, code = 0) =>
  `<lrm_rsc_op operation="${name}" call-id="${call}" rc-code="${code}" interval="0"/>`;
const state = (node: string, history: string) =>
  `<node_state uname="${node}"><lrm><lrm_resources><lrm_resource id="vip">${history}</lrm_resource></lrm_resources></lrm></node_state>`;

type Changes = Partial<View> & { readonly db1?: string; readonly db2?: string; readonly more?: string };

function aRegion({ db1 = operation('start'), db2 = operation('stop'), more = '', ...view }: Changes = {}): Region {
  const resources = `<group id="group">${primitive('vip', address, more)}</group>${primitive('standbys', '2001:DB8::1')}${primitive('readers', '192.0.2.2')}${primitive('foreign', '192.0.2.3')}`;
  const colocation = '<rsc_colocation rsc="group" with-rsc="pg-clone" with-rsc-role="Promoted"/>';
  const configuration = `<configuration><resources>${resources}</resources><constraints>${colocation}</constraints></configuration>`;
  const cib = parseCib(`<cib>${configuration}<status>${state('db1', db1)}${state('db2', db2)}</status></cib>`);
  return { cib, view: aView(view), node: 'db2' };
}

const moved = { db1: operation('stop'), db2: operation('start') };

/** Returns the commands that the task would run, with one look for each present state. */
async function listCommands(earlier: Region, present: readonly Region[]): Promise<string> {
  const commands: string[] = [];
  const exec: Exec = ({ argv }) => {
    commands.push(argv.join(' '));
    return Promise.resolve({ code: 0, stdout: '[]', stderr: '' });
  };
  let region = earlier;
  const { act } = createCopyTask(() => Promise.resolve(region));
  for (region of present) await act({ ...earlier, exec, log: () => undefined, signal: new AbortController().signal });
  return commands.join('\n');
}

describe('a second copy of a virtual IP', () => {
  it('gives no right to reset connections, unlike a start or a promotion', () => {
    const nodes = [standby('db1'), standby('db2', { pendingOperation: 'promote' })];
    const states = [{}, { nodes }, { db1: moved.db1 }, { db2: moved.db2 }, moved, { nodes, db1: moved.db1 }];
    expect(states.map((one) => belongsHere(aRegion(one), address))).toEqual([false, false, false, false, true, true]);
  });

  it('is looked for among the addresses of the region only', () => {
    const readersVip = { id: 'readers', address: '192.0.2.2', maxLagSeconds: 1, on: undefined };
    const region = aRegion({ readersVip, parameters: { master_ip: '2001:db8::1' } });
    expect(listRegionAddresses(region).map(({ id }) => id)).toEqual(['vip', 'standbys', 'readers']);
  });

  it.each<[string, Changes]>([
    ['on its own node', moved],
    ['during its start', { db2: operation('start', -1, 193) }],
    ['during its stop', { db1: operation('stop', -1, 193) }],
    ['after a failed stop', { db2: operation('stop', 6, 1) }],
    ['if it runs nowhere', { db1: operation('stop') }],
    ['if Pacemaker has found both', { db2: operation('monitor') }],
    ['during a demotion', { nodes: [primary('db1', { pendingOperation: 'demote' }), standby('db2')] }],
    ['if the other node is offline', { nodes: [primary('db1', { online: false }), standby('db2')] }],
    ['during a pause', { maintenance: true }],
    ['without quorum', { quorate: false }],
    ['if it is unmanaged', { more: pair('meta', 'is-managed', 'false') }],
    ['behind a load balancer', { more: pair('instance', 'lvs_support', 'true') }],
  ])('is not assumed %s', (_, changes) => {
    expect(findOtherHolder(aRegion(changes), address)).toBeUndefined();
  });

  it('is removed at the second look', async () => {
    expect(await listCommands(aRegion(), [aRegion()])).not.toContain('flush');
    const commands = await listCommands(aRegion(), [aRegion(), aRegion()]);
    expect(commands.match(/ip address flush.*/g)).toEqual(['ip address flush dev eth0 to 192.0.2.1/32']);
  });

  it('stays on the loopback device, where a load balancer with direct routing needs it', async () => {
    networkInterfaces.mockReturnValue(onLoopback);
    const commands = await listCommands(aRegion(), [aRegion(), aRegion()]);
    networkInterfaces.mockReturnValue(onBoth);
    expect(commands).toBe('');
  });

  it('is not removed because of an old CIB', async () => {
    expect(await listCommands(aRegion(), [aRegion(), aRegion(moved), aRegion(moved)])).not.toContain('flush');
  });

  it('costs a healthy node no process', async () => {
    expect(await listCommands(aRegion(moved), [aRegion(moved), aRegion(moved)])).toBe('');
  });
});
