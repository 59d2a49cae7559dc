import { EventEmitter } from 'node:events';
import type { Server } from 'node:http';
import { connect, type AddressInfo, type Socket } from 'node:net';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import {
  createConnectionBudget,
  parseAllowedNetworks,
  type ConnectionLimits,
} from '../../../../status/serve/connection-budget.ts';
import { createHealthServer } from '../../../../status/serve/server.ts';
import { findingWith, primaryState } from './states.ts';

/** A simulated connection. */
class FakeSocket extends EventEmitter {
  destroyed = false;
  readonly remoteAddress: string;
  constructor(address: string) {
    super();
    this.remoteAddress = address;
  }
  destroy(): void {
    this.destroyed = true;
    this.emit('close');
  }
}

function admitted(limits: ConnectionLimits) {
  const connections = createConnectionBudget(limits);
  return (address: string): FakeSocket & Socket => {
    const socket = new FakeSocket(address) as unknown as FakeSocket & Socket;
    connections.admit(socket);
    return socket;
  };
}

describe('the budget of connections', () => {
  it('closes the oldest of an address that has too many, and none of others', () => {
    const admit = admitted({ ofAll: 10, ofAddress: 2 });
    const [other, first, second, third] = ['10.0.0.9', '10.0.0.1', '10.0.0.1', '10.0.0.1'].map(admit);
    expect([other, first, second, third].map((one) => one?.destroyed)).toEqual([false, true, false, false]);
  });

  it('refuses a new one only where all others are being answered', () => {
    const connections = createConnectionBudget({ ofAll: 10, ofAddress: 2 });
    const all = ['a', 'b', 'c'].map(() => new FakeSocket('10.0.0.1') as unknown as FakeSocket & Socket);
    for (const socket of all) {
      connections.admit(socket);
      connections.begin(socket);
    }
    expect(all.map(({ destroyed }) => destroyed)).toEqual([false, false, true]);
  });

  it('where all are used up, takes from the address that has the most', () => {
    const admit = admitted({ ofAll: 4, ofAddress: 3 });
    const all = ['10.0.0.1', '10.0.0.2', '10.0.0.2', '10.0.0.2', '10.0.0.3'].map(admit);
    expect(all.map(({ destroyed }) => destroyed)).toEqual([false, true, false, false, false]);
  });

  it.each([
    ['10.1.2.3', true],
    ['::ffff:10.1.2.3', true],
    ['192.168.0.7', true],
    ['192.168.0.8', false],
    ['10.2.0.1', false],
    ['fe80::1', false],
    ['127.0.0.1', true],
    ['::1', true],
  ])('lets %s ask: %s', (address, may) => {
    const admit = admitted({ ofAll: 4, ofAddress: 3, allow: parseAllowedNetworks('10.1.0.0/16, 192.168.0.7') });
    expect(admit(address).destroyed).toBe(!may);
  });

  it.each(['', '10.0.0.0/33', '10.0.0', 'db1', '10.0.0.1,,10.0.0.2', '10.0.0.256', '::1/129'])(
    'cannot read %j',
    (text) => {
      expect(parseAllowedNetworks(text)).toBeUndefined();
    },
  );
});

describe('one address with hundreds of connections', () => {
  let server: Server;
  const open: Socket[] = [];
  beforeEach(async () => {
    server = createHealthServer(() => Promise.resolve(findingWith(primaryState)));
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  });
  afterEach(() => {
    open.forEach((socket) => socket.destroy());
    server.closeAllConnections();
    server.close();
  });

  /** A connection from an address of this host that has sent this text. */
  function connected(localAddress: string, text: string): Promise<Socket> {
    return new Promise((resolve) => {
      const { port } = server.address() as AddressInfo;
      const socket = connect({ host: '127.0.0.1', port, localAddress }, () => resolve(socket));
      open.push(socket);
      socket.on('error', () => undefined);
      socket.write(text);
    });
  }

  async function answered(localAddress: string): Promise<string> {
    const socket = await connected(localAddress, 'GET /primary HTTP/1.1\r\nConnection: close\r\n\r\n');
    return new Promise((resolve) => {
      let all = '';
      socket.on('data', (data) => (all += String(data))).on('close', () => resolve(all));
    });
  }

  it('does not keep another from its answer, nor from one on its old connection', async () => {
    const balancer = await connected('127.0.0.3', 'GET / HTTP/1.1\r\n\r\n');
    for (let n = 0; n < 512; n++) await connected('127.0.0.2', 'GET / HTTP/1.1\r\n\r\n');
    for (let n = 0; n < 100; n++) await connected('127.0.0.2', 'GET / HT');
    expect(await answered('127.0.0.3')).toMatch(/^HTTP\/1\.1 200 /);
    expect(await answered('127.0.0.2')).toMatch(/^HTTP\/1\.1 200 /);
    const again = new Promise((resolve) => balancer.once('data', resolve));
    balancer.write('GET / HTTP/1.1\r\n\r\n');
    expect(String(await again)).toMatch(/^HTTP\/1\.1 200 /);
    const held = await new Promise((resolve) => server.getConnections((_, count) => resolve(count)));
    expect(held).toBeLessThan(40);
  });

  it('is cut off where it sends a body without end', async () => {
    const socket = await connected('127.0.0.2', 'GET / HTTP/1.1\r\nContent-Length: 100000\r\n\r\n');
    const closed = new Promise((resolve) => socket.once('close', resolve));
    socket.resume().write('x'.repeat(50_000));
    await closed;
  });
});
