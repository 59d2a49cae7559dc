// A server that requests a password from each client, by the given method, and records all that clients send.
import { createServer, type Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { selfSigned } from '../../../harness/postgres/certificate.ts';
import { int32, message, ready, welcome } from '../../../harness/postgres/wire.ts';

/**
 * What it sends, message by message; the next one when the client has answered. `start TLS` only for a client that
 * asks.
 */
export type Manner = {
  readonly name: string;
  readonly says: readonly Buffer[];
  readonly tls?: boolean;
  /** Without end, once it has said all. */
  readonly floods?: boolean;
};

export type AskingServer = {
  readonly port: number;
  /** Everything that came after each client's beginning. */
  readonly received: () => string;
  readonly connections: () => number;
  readonly close: () => void;
};

const request = (number: number, rest: Buffer | string = ''): Buffer => message('R', int32(number), rest);
const inClearText = request(3);
const asMd5 = request(5, 'salt');
const sasl = request(10, 'SCRAM-SHA-256\0\0');
const notice = message('N', 'SNOTICE\0VNOTICE\0C00000\0MPlease wait.\0\0');

export const manners: readonly Manner[] = [
  { name: 'clear text', says: [inClearText, welcome] },
  { name: 'md5', says: [asMd5, welcome] },
  { name: 'SCRAM, and then clear text', says: [sasl, inClearText, welcome] },
  {
    name: 'clear text behind a notice, in pieces',
    says: [Buffer.concat([notice, inClearText.subarray(0, 3)]), inClearText.subarray(3), welcome],
  },
  {
    name: 'clear text in a message that claims to be longer',
    says: [message('R', int32(3), Buffer.alloc(40)), welcome],
  },
  { name: 'clear text after it has let the client in', says: [Buffer.concat([request(0), inClearText, ready]), ready] },
  { name: 'clear text behind TLS', says: [inClearText, welcome], tls: true },
  { name: 'md5 behind TLS', says: [asMd5, welcome], tls: true },
  { name: 'SCRAM without end', says: [sasl], floods: true },
  { name: 'crypt and GSSAPI, which are no methods here', says: [request(4, 'xy'), request(7), welcome] },
];

export function askingServer({ says, tls, floods }: Manner): Promise<AskingServer> {
  const open = new Set<Socket>();
  let received = '';
  let connections = 0;
  const server = createServer((plain) => {
    connections++;
    open.add(plain);
    plain.on('error', () => undefined);
    plain.once('data', (first: Buffer) => {
      if (!asksForTls(first)) return talk(plain, first);
      if (tls !== true) return plain.write('N', () => void plain.once('data', (next: Buffer) => talk(plain, next)));
      plain.write('S', () => {
        const socket = new TLSSocket(plain, { isServer: true, ...selfSigned() });
        socket.on('error', () => undefined).once('data', (next: Buffer) => talk(socket, next));
      });
    });
  });
  const talk = (socket: Socket, beginning: Buffer): void => {
    // What it begins with has a name and no password; GSSENCRequest has an answer of one byte too.
    if (beginning.length === 8)
      return void socket.write('N', () => void socket.once('data', (next: Buffer) => talk(socket, next)));
    const rest = [...says];
    const next = (): void => {
      const text = rest.shift();
      if (text !== undefined) socket.write(text);
      else if (floods === true) flood(socket);
    };
    socket.on('data', (data: Buffer) => {
      received += data.toString('latin1');
      next();
    });
    // In pieces: the second comes without an answer.
    next();
    if (says[0] !== undefined && isCut(says[0])) setImmediate(next);
  };
  return new Promise((resolve) => {
    server.listen(0, '127.0.0.1', () => {
      const address = server.address();
      resolve({
        port: typeof address === 'object' && address !== null ? address.port : 0,
        received: () => received,
        connections: () => connections,
        close: () => {
          server.close();
          open.forEach((socket) => socket.destroy());
        },
      });
    });
  });
}

const asksForTls = (data: Buffer): boolean => data.length === 8 && data.readInt32BE(4) === 80_877_103;

/** The answer ends in the middle of a message. */
function isCut(data: Buffer): boolean {
  let at = 0;
  while (at + 5 <= data.length) at += data.readInt32BE(at + 1) + 1;
  return at !== data.length;
}

/** Sends notices for as long as the client reads them. */
export function flood(socket: Socket): void {
  const more = (): void => {
    while (!socket.destroyed && socket.write(Buffer.concat(Array.from({ length: 100 }, () => notice)))) continue;
  };
  socket.on('drain', more);
  more();
}
