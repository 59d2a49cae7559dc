import { expect } from '@jest/globals';
import { buildProbeRequest, probeCall } from '../../../../bootstrap/preflight/measure/probe.ts';
import { buildCallCommand, parseCallAnswer } from '../../../../lib/host/node-calls/call.ts';
import { localExec } from '../../../../lib/host/processes/spawn.ts';
import { asRoot } from '../../skipping.ts';
import { aContext, aFile, aSpec } from '../pretend-hosts.ts';

// The namespace has the network of the region, in which another host has the address 10.77.0.100.
const network = `ip link set lo up; ip link add own type veth peer name other
ip address add 10.77.0.11/24 dev own; ip link set own up; ip link set other up
ip neigh add 10.77.0.100 lladdr 02:00:00:00:00:01 dev own nud permanent; exec "$@"`;

asRoot.it(
  'a probe finds the used addresses, the closed ports, and the room for a missing directory',
  async () => {
    const context = aContext(aSpec({ postgres: { ...aFile.postgres, data: '/no/such/data' } }));
    const request = buildProbeRequest(context, 'db1');
    const { argv, input } = buildCallCommand(probeCall, {
      ...request,
      vips: ['10.77.0.100', '10.77.0.101', '10.78.0.1'],
      quorum: '10.77.0.11',
      fencing: request.fencing.map((one) => ({ ...one, device: { ...one.device, agent: 'stonith:false' } })),
    });
    const result = await localExec({ argv: ['unshare', '--net', 'sh', '-ec', network, 'sh', ...argv], input });
    const found = parseCallAnswer(probeCall, result);
    expect(found).toMatchObject({
      vipsUsed: ['10.77.0.100'],
      vipsOnLink: ['10.77.0.100', '10.77.0.101'],
      portUsed: false,
      space: { at: '/', readOnly: false },
      quorumClosed: ['2224', '5403'],
      fencing: [{ device: 'fencing', node: 'db1', code: 1 }],
    });
    expect(found.space.free).toBeGreaterThan(0);
  },
  60_000,
);
