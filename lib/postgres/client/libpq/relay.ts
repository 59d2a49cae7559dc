// Relays the connection between a server and a program with a libpq older than 16. Such a libpq answers every password
// request, even one for clear text. The relay listens on a Unix socket in a directory of the program's user, and checks
// the server's requests (docs/decisions/0020).
import { once } from 'node:events';
import { createConnection, createServer, type Socket } from 'node:net';
import type { SecureContextOptions, TLSSocket } from 'node:tls';
import type { User } from '../../../host/identity.ts';
import { asServiceUser } from '../../../host/files/as-owner.ts';
import { AuthenticationReader, formatAuthRefusal, type PasswordMethod } from '../authentication.ts';
import { waitForSocketEvent, upgradeToTls } from '../tls-upgrade.ts';

export type UpstreamServer = {
  readonly host: string;
  readonly port: number;
  /**
   * `possible`: the relay uses TLS if the server supports it. The relay does not verify the certificate, because a
   * program that requires verification connects to the server directly.
   */
  readonly tls: 'never' | 'possible' | 'required';
  /** The client's certificate and key. */
  readonly identity: SecureContextOptions;
};

export type Relay = {
  /** Returns why the relay has ended a connection; undefined if it has ended none. */
  readonly refusal: () => string | undefined;
  readonly close: () => void;
};

type RelayOptions = {
  /** The path of the relay's Unix socket, which belongs to `user`. */
  readonly path: string;
  readonly user: User;
  readonly to: UpstreamServer;
  readonly passwords: PasswordMethod;
};

/**
 * Starts a relay, and returns when it listens. Throws if the socket cannot be created, for example because its path is
 * too long.
 */
export async function openRelay({ path, user, to, passwords }: RelayOptions): Promise<Relay> {
  const sockets = new Set<Socket>();
  let refusal: string | undefined;
  const server = createServer((client) => {
    sockets.add(client);
    client.on('error', () => undefined).once('close', () => sockets.delete(client));
    void relayConnection(client, to, passwords).then((why) => (refusal ??= why));
  });
  asServiceUser(user, () => void server.listen(path));
  await once(server, 'listening');
  return {
    refusal: () => refusal,
    close: () => {
      server.close();
      sockets.forEach((socket) => socket.destroy());
    },
  };
}

/**
 * Relays one connection. Returns when the server has accepted the client or the connection has closed. The result is
 * the reason if the relay has closed the connection, otherwise undefined.
 */
async function relayConnection(
  client: Socket,
  to: UpstreamServer,
  passwords: PasswordMethod,
): Promise<string | undefined> {
  client.pause();
  let server: Socket;
  try {
    server = await connectUpstream(client, to);
  } catch {
    client.destroy(); // libpq: "server closed the connection unexpectedly"
    return undefined;
  }
  client.once('close', () => server.destroy());
  client.pipe(server);
  return forwardAuthentication(client, server, { passwords, where: `${to.host} port ${to.port}` });
}

type ForwardOptions = { readonly passwords: PasswordMethod; readonly where: string };

const channelBindingMechanism = 'SCRAM-SHA-256-PLUS';
const requestType = 'R'.charCodeAt(0);
const saslRequest = 10;

/**
 * Receives a server's data in parts, and returns complete messages without channel binding. Each connection needs its
 * own filter. / Channel binding proves that both ends use the same TLS connection, so it cannot succeed through a
 * relay. https://www.postgresql.org/docs/current/sasl-authentication.html
 */
export class ChannelBindingFilter {
  #rest = Buffer.alloc(0);

  /** Adds received data, and returns the messages that are complete. */
  take(data: Uint8Array): Buffer {
    this.#rest = Buffer.concat([this.#rest, data]);
    const whole: Buffer[] = [];
    for (let end = this.#end(); end !== undefined; end = this.#end()) {
      whole.push(removeChannelBinding(this.#rest.subarray(0, end)));
      this.#rest = Buffer.from(this.#rest.subarray(end));
    }
    return Buffer.concat(whole);
  }

  /** Returns the received part of an incomplete message. */
  remainder(): Buffer {
    return this.#rest;
  }

  #end(): number | undefined {
    if (this.#rest.length < 5) return undefined;
    const end = 1 + Math.max(4, this.#rest.readInt32BE(1));
    return this.#rest.length < end ? undefined : end;
  }
}

/**
 * Removes channel binding from one message. If the server offers nothing else, the message does not change, because
 * libpq then reports a clear error.
 */
function removeChannelBinding(message: Buffer): Buffer {
  if (message[0] !== requestType || message.length < 9 || message.readInt32BE(5) !== saslRequest) return message;
  const mechanisms = message
    .toString('latin1', 9)
    .split('\0')
    .filter((name) => name !== '');
  const left = mechanisms.filter((name) => name !== channelBindingMechanism);
  if (left.length === 0 || left.length === mechanisms.length) return message;
  const list = Buffer.from(`${left.join('\0')}\0\0`, 'latin1');
  const header = Buffer.from(message.subarray(0, 9));
  header.writeInt32BE(8 + list.length, 1);
  return Buffer.concat([header, list]);
}

/**
 * Checks the server's data, then forwards them to the client. After the server has accepted the client, all data are
 * forwarded unchecked.
 */
function forwardAuthentication(
  client: Socket,
  server: Socket,
  { passwords, where }: ForwardOptions,
): Promise<string | undefined> {
  const reader = new AuthenticationReader(passwords);
  const offer = new ChannelBindingFilter();
  const isEncrypted = (server as Partial<TLSSocket>).encrypted === true;
  let bytes = 0;
  return new Promise((resolve) => {
    const end = (why?: string): void => {
      if (why !== undefined) client.write(buildErrorResponse(why));
      client.end();
      server.destroy();
      resolve(why);
    };
    server.once('close', () => end());
    server.on('data', function first(data: Buffer): void {
      bytes += data.length;
      const problem = bytes > maxBytesBeforeLogin ? excessDataProblem : reader.read(data);
      if (problem !== undefined)
        return end('insecure' in problem ? formatAuthRefusal(where, problem.insecure, passwords) : problem.unreadable);
      client.write(isEncrypted ? offer.take(data) : data);
      if (!reader.isOver) return;
      client.write(offer.remainder());
      server.off('data', first);
      server.pipe(client);
      resolve(undefined);
    });
    server.resume();
  });
}

/**
 * The limit for the bytes that a server sends before it accepts the client: authentication requests, and possibly an
 * error.
 */
const maxBytesBeforeLogin = 1024 * 1024;
const excessDataProblem = {
  unreadable: `the server sent more than ${String(maxBytesBeforeLogin)} bytes before the end of authentication`,
};

/**
 * Connects to the server, with TLS if that is required or possible. The connection is closed when the client's
 * connection closes.
 */
async function connectUpstream(client: Socket, { host, port, tls, identity }: UpstreamServer): Promise<Socket> {
  const plain = createConnection({ host, port });
  client.once('close', () => plain.destroy());
  await waitForSocketEvent(plain, 'connect');
  plain.on('error', () => undefined);
  if (tls === 'never') return plain;
  const secure = await upgradeToTls(plain, identity);
  if (secure === undefined && tls === 'required') throw new Error('the server has no TLS');
  return secure ?? plain;
}

/** Returns a protocol message of the type ErrorResponse, as a PostgreSQL server would send it. */
function buildErrorResponse(text: string): Buffer {
  const fields = Buffer.from(`SFATAL\0VFATAL\0C28000\0M${text}\0\0`);
  const header = Buffer.from([...Buffer.from('E'), 0, 0, 0, 0]);
  header.writeInt32BE(fields.length + 4, 1);
  return Buffer.concat([header, fields]);
}
