// Tests whether a postmaster accepts connections. A successful connect(2) does not prove that, because the kernel also accepts connections
// for a process that a signal has stopped.
// https://www.postgresql.org/docs/current/protocol-message-formats.html
import { createConnection, type Socket } from 'node:net';
import { sslRequest, upgradeToTls } from '../client/tls-upgrade.ts';

type ServerAddress = { readonly host: string; readonly port: number };

/**
 * Sends an SSLRequest. Returns 'answers', the code of the socket error, or 'ETIMEDOUT' if no answer arrives in time. A new child of the
 * postmaster answers the request; the server logs nothing and uses no connection slot.
 */
export function probeWithSslRequest(where: ServerAddress, limitMs: number): Promise<string> {
  // The answer is N or S. An error message (E) also proves that the server runs, so any data count as an answer.
  return exchangeMessages(sslRequest, where, { limitMs, read: () => 'answers' });
}

/**
 * Returns the SQLSTATE with which a server refuses a session before authentication, such as 57P03 (cannot_connect_now). Returns 'answers'
 * if the server starts authentication or its answer is unreadable. Socket errors and timeouts are returned as by `probeWithSslRequest`. The
 * probe sends no password. With `encrypted`, the probe sends nothing in clear text, and returns 'answers' for a server without TLS.
 */
export function probeWithStartupMessage(
  { user, encrypted = false, ...where }: ServerAddress & { readonly user: string; readonly encrypted?: boolean },
  limitMs: number,
): Promise<string> {
  const body = Buffer.from(`\0\x03\0\0user\0${user}\0database\0postgres\0\0`);
  const length = Buffer.alloc(4);
  length.writeUInt32BE(body.length + 4);
  return exchangeMessages(Buffer.concat([length, body]), where, { limitMs, read: parseStartupAnswer, encrypted });
}

/** Reads the message ErrorResponse: the letter E, its length, and fields that each end with a zero byte. */
function parseStartupAnswer(data: Buffer): string | undefined {
  if (data[0] !== 'E'.charCodeAt(0)) return 'answers';
  if (data.length < 5 || (data.length < data.readUInt32BE(1) + 1 && data.length < 4096)) return undefined;
  return /\0C([0-9A-Z]{5})\0/.exec(data.toString('latin1'))?.[1] ?? 'answers';
}

type ExchangeOptions = {
  readonly limitMs: number;
  /** Returns the result from all received data; undefined if more data are needed. */
  readonly read: (data: Buffer) => string | undefined;
  readonly encrypted?: boolean;
};

function exchangeMessages(request: Buffer, { host, port }: ServerAddress, options: ExchangeOptions): Promise<string> {
  const { limitMs, read, encrypted = false } = options;
  const where = host.startsWith('/') ? { path: `${host}/.s.PGSQL.${port}` } : { host, port };
  return new Promise((resolve) => {
    const socket = createConnection(where);
    let received = Buffer.alloc(0);
    const end = (what: string): void => {
      resolve(what);
      clearTimeout(limit);
      socket.destroy();
    };
    const limit = setTimeout(() => end('ETIMEDOUT'), limitMs);
    const ask = (connection: Socket): void => {
      connection.write(request);
      connection.on('data', (data: Buffer) => {
        received = Buffer.concat([received, data]);
        const result = read(received);
        if (result !== undefined) end(result);
      });
    };
    socket.once('connect', () => {
      if (!encrypted) return ask(socket);
      upgradeToTls(socket).then(
        (secure) => (secure === undefined ? end('answers') : ask(secure)),
        () => end('ECONNRESET'),
      );
    });
    socket.once('error', (error: NodeJS.ErrnoException) => end(error.code ?? error.message));
    socket.once('close', () => end('ECONNRESET'));
  });
}
