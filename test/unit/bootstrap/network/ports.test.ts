import { createServer } from 'node:net';
import { describe, expect, it } from '@jest/globals';
import { portTestCall } from '../../../../bootstrap/network/port-exchange.ts';
import { buildFirstRingTest, buildSecondRingTest } from '../../../../bootstrap/network/port-test.ts';
import { testPorts } from '../../../../bootstrap/preflight/measure/preflight-scripts.ts';
import { buildTestedFirewallGoal } from '../../../../bootstrap/network/goals.ts';
import { localExec } from '../../../../lib/host/processes/spawn.ts';
import { aContext, aFile, aSpec } from '../pretend-hosts.ts';

/** Returns an unused port of this host. */
async function freePort(): Promise<number> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = server.address();
  await new Promise((resolve) => server.close(resolve));
  return typeof address === 'object' && address !== null ? address.port : 0;
}

/** Two nodes on this machine, at addresses of its loopback. */
async function tried(seconds: number, nodes: readonly string[]) {
  const both = ['db1', 'db2'].map((name, i) => ({ name, address: `127.77.0.${i + 1}` }));
  const postgres = { ...aSpec().postgres, port: await freePort() };
  const ring = buildFirstRingTest({ nodes: both, postgres });
  const one = async (name: string) =>
    portTestCall.run(
      { rings: [ring, buildSecondRingTest(both)], name, token: 'this-run', seconds },
      { exec: localExec, say: () => undefined },
    );
  return Promise.all(nodes.map(one));
}

describe('the ports between two nodes', () => {
  it('that both listen at are open', async () => {
    const [db1 = [], db2 = []] = await tried(20, ['db1', 'db2']);
    const states = (answers: typeof db1) => answers.map(({ to, state }) => `${to} ${state}`);
    expect(states(db1)).toEqual(Array(4).fill('db2 open'));
    expect(states(db2)).toEqual(Array(4).fill('db1 open'));
  });

  it('without a listener are not', async () => {
    const [db1 = []] = await tried(1, ['db1']);
    expect(db1.map(({ state }) => state)).toEqual(Array(4).fill('refused'));
  });

  it('are those of pcsd, Corosync and PostgreSQL', () => {
    expect(buildFirstRingTest(aSpec({ ...aFile })).ports.map(({ kind, port }) => `${kind} ${port}`)).toEqual([
      'tcp 2224',
      'udp 5405',
      'tcp 5432',
    ]);
  });
});

it('blames no firewall for a node that has listened too late', async () => {
  const context = aContext();
  const { nodes } = context.spec;
  const states = ['refused', 'refused', 'open', 'open'];
  const run = (host: string) => {
    const to = nodes.find(({ name }) => name !== host)?.name;
    const answer = [{ to, port: { kind: 'tcp', port: 5432, of: 'PostgreSQL' }, state: states.shift() }];
    return Promise.resolve({ code: 0, stdout: JSON.stringify({ answer }), stderr: '' });
  };
  const results = await testPorts(context, { names: nodes.map(({ name }) => name), run }, nodes);
  expect(Object.values(results).flat()).toMatchObject([{ state: 'open' }, { state: 'open' }]);
});

it.each([
  [[], 'PORTS_UNTRIED'],
  [['PORTS_UNTRIED'], undefined],
])('the firewall’s goal fails if its ports cannot be tested, unless that is accepted: %j', async (accept, code) => {
  const run = () => Promise.resolve({ code: 127, stdout: '', stderr: 'flock: not found' });
  const goal = buildTestedFirewallGoal(aContext(aSpec({ accept })));
  expect((await goal.test?.({ names: ['db1', 'db2'], run }, { hosts: {} }))?.code).toBe(code);
});
