import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import { probeWithStartupMessage, probePostmaster } from '../../../../../lib/postgres/client/ssl-probe.ts';

/** The time limit of a probe that must get an answer. A busy machine can stall for seconds. */
const patienceMs = 30_000;

let folder: string;
let server: Server | undefined;
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'cfha-probe-'))));
afterEach(() => {
  server?.close();
  server = undefined;
  rmSync(folder, { recursive: true });
});

function listening(answer: (socket: Socket) => void): Promise<void> {
  server = createServer({ allowHalfOpen: true }, answer);
  return new Promise((resolve) => server?.listen(join(folder, '.s.PGSQL.5432'), resolve));
}

const probeSilently = (limitMs = patienceMs) => probePostmaster({ host: folder, port: 5432 }, limitMs);

it('sends no byte, and counts the close by the server as its answer', async () => {
  const received: unknown[] = [];
  await listening((socket) => socket.on('data', (data) => received.push(data)).on('end', () => socket.end()));
  await expect(probeSilently()).resolves.toBe('answers');
  expect(received).toEqual([]);
});

it('fails if the server is silent or does not exist', async () => {
  await listening((socket) => socket.on('error', () => undefined));
  await expect(probeSilently(30)).resolves.toBe('ETIMEDOUT');
  await expect(probePostmaster({ host: join(folder, 'no'), port: 5432 }, patienceMs)).resolves.toBe('ENOENT');
});

const probe = (limitMs = patienceMs) =>
  probeWithStartupMessage({ host: folder, port: 5432, user: 'replicator' }, limitMs);
const error = (fields: string): Buffer => {
  const body = Buffer.from(`${fields}\0`);
  const length = Buffer.alloc(4);
  length.writeUInt32BE(body.length + 4);
  return Buffer.concat([Buffer.from('E'), length, body]);
};

it('reads the SQLSTATE of a refusal in any language, also in several parts', async () => {
  const refusal = error('SFATAL\0VFATAL\0C57P03\0Mdas Datenbanksystem fährt herunter\0');
  const received = new Promise<string>((resolve) => {
    void listening((socket) => {
      socket.on('error', () => undefined);
      socket.on('data', (data) => {
        resolve(data.toString('latin1'));
        socket.write(refusal.subarray(0, 9));
        setTimeout(() => socket.write(refusal.subarray(9)), 10);
      });
    });
  });
  await expect(probe()).resolves.toBe('57P03');
  expect(await received).toBe('\0\0\0\x2b\0\x03\0\0user\0replicator\0database\0postgres\0\0');
});

it('sends nothing but an SSLRequest in clear text if the connection must be encrypted', async () => {
  const received: Buffer[] = [];
  await listening((socket) => {
    socket.on('error', () => undefined);
    socket.on('data', (data) => {
      received.push(Buffer.from(data));
      socket.write('N');
    });
  });
  await expect(
    probeWithStartupMessage({ host: folder, port: 5432, user: 'replicator', encrypted: true }, patienceMs),
  ).resolves.toBe('answers');
  expect([...Buffer.concat(received)]).toEqual([0, 0, 0, 8, 4, 210, 22, 47]);
});

it.each([
  ['a request for a password', Buffer.from('R\0\0\0\x08\0\0\0\x03'), 'answers'],
  ['something else', Buffer.from('HTTP/1.1 400 Bad Request\r\n\r\n'), 'answers'],
  ['an error without a code', error('SFATAL\0'), 'answers'],
  [
    'an error that does not end',
    Buffer.concat([Buffer.from('E\x7f\xff\xff\xff', 'latin1'), Buffer.alloc(5000, 'x')]),
    'answers',
  ],
])('returns an answer for %s', async (_, data, result) => {
  await listening((socket) => {
    socket.on('error', () => undefined);
    socket.write(data);
  });
  await expect(probe()).resolves.toBe(result);
});

it('ends at the time limit if the server sends data without end', async () => {
  await listening((socket) => {
    socket.on('error', () => undefined);
    socket.write(Buffer.from('E\0\0\x0f\xff', 'latin1'));
    const talking = setInterval(() => socket.write('x'), 5);
    socket.on('close', () => clearInterval(talking));
  });
  await expect(probe(60)).resolves.toBe('ETIMEDOUT');
});
