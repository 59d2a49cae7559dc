import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { expect, it, jest } from '@jest/globals';
import { answerLimitMs, probeFairly } from '../../../../operate/observation/silent-nodes.ts';

it('does not blame the server for a time limit that this process has used up', async () => {
  const server = createServer((socket) => socket.on('error', () => socket.destroy()).resume()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  jest.useFakeTimers({ doNotFake: ['nextTick', 'performance'] });
  try {
    const answer = probeFairly({ host: '127.0.0.1', port: (server.address() as AddressInfo).port });
    jest.advanceTimersByTime(answerLimitMs);
    expect(await answer).toBe('answers');
  } finally {
    jest.useRealTimers();
    server.close();
  }
});
