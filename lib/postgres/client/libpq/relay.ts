// Relays the connection between a server and a program with a libpq older than 16. Such a libpq answers every password
// request, even one for clear text. The relay listens on a Unix socket in a directory of the program's user, and checks
// the server's requests (docs/decisions/0020).
import { createConnection, createServer, type Server, type Socket } from 'node:net';
import type { SecureContextOptions, TLSSocket } from 'node:tls';
import type { User } from '../../../host/identity.ts';
import { asServiceUser } from '../../../host/files/as-owner.ts';
import { AuthenticationReader, formatAuthRefusal, type PasswordMethod } from '../authentication.ts';
import { ChannelBindingFilter } from './sasl-offer.ts';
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
  await listenOnSocket(server, path, user);
  return {
    refusal: () => refusal,
    close: () => {
      server.close();
      sockets.forEach((socket) => socket.destroy());
    },
  };
}

function listenOnSocket(server: Server, path: string, user: User): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject).once('listening', resolve);
    asServiceUser(user, () => void server.listen(path));
  });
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
      const problem = (bytes += data.length) > maxBytesBeforeLogin ? excessDataProblem : reader.read(data);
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
