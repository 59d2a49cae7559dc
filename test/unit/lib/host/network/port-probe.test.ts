import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { expect, test } from '@jest/globals';
import { probePort } from '../../../../../lib/host/network/port-probe.ts';

test.each(['127.0.0.1', 'localhost'])(
  'an open port of %s is not called silent after a stall of this process',
  async (host) => {
    const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    // After this phase of the event loop, Node.js runs its timers before it polls the sockets.
    await new Promise(setImmediate);
    const answer = probePort({ host, port }, 20);
    await new Promise((resolve) => process.nextTick(resolve));
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);
    await expect(answer.finally(() => server.close())).resolves.toBe('open');
  },
);
