// cfha start continues without a node only if the administrator has confirmed that it is off, and it shows no life.
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import type { View } from '../../../../lib/pacemaker/cib/region-view.ts';
import { planWithoutAbsentNodes } from '../../../../operate/update/lifecycle/absent-nodes.ts';
import { aSpec } from '../../bootstrap/pretend-hosts.ts';
import { aView, primary, standby } from '../roles/pretend-view.ts';

const postgres = createServer((socket) => socket.destroy());
beforeAll(() => once(postgres.listen(0, '127.0.0.1'), 'listening'));
afterAll(() => once(postgres.close(), 'close'));

/** db2 does not answer over ssh, but on PostgreSQL's port. */
function plan(changes: Partial<View>, ...confirmOff: readonly string[]) {
  const { address, port } = postgres.address() as AddressInfo;
  const spec = aSpec();
  const region = {
    spec: { ...spec, nodes: spec.nodes.map((node) => ({ ...node, address })), postgres: { ...spec.postgres, port } },
    hosts: { names: ['db1', 'db2'], run: () => Promise.reject(new Error('a plan runs nothing on a node')) },
    report: () => undefined,
    present: ['db1'],
    silent: new Map([['db2', 'No route to host']]),
  };
  const view = aView({ nodes: [primary('db1'), standby('db2', { online: false })], ...changes });
  return planWithoutAbsentNodes(region, view, { confirmOff, ignoreDevice: false });
}

it('needs no confirmation for a node that the cluster has fenced', async () => {
  expect(await plan({})).toEqual([]);
});

it.each<[string, Partial<View>, string[]]>([
  ['add --confirm-off db2', { quorate: false }, []],
  ['add --confirm-off db2', { nodes: [primary('db1'), standby('db2', { online: false, lost: true })] }, []],
  ['--confirm-off db3: the nodes are db1, db2', {}, ['db3']],
  ['db1 is not off: it answers over ssh', {}, ['db1']],
  ['still has it as a member', { nodes: [primary('db1'), standby('db2')] }, ['db2']],
  ['db2 is not off: 127.0.0.1 answers on port', { quorate: false }, ['db2']],
])('refuses with "%s"', async (says, changes, confirmOff) => {
  await expect(plan(changes, ...confirmOff)).rejects.toThrow(says);
});
