// Starts TLS on a connection to PostgreSQL.
// https://www.postgresql.org/docs/current/protocol-flow.html#PROTOCOL-FLOW-SSL
import type { Socket } from 'node:net';
import { connect, type SecureContextOptions, type TLSSocket } from 'node:tls';

/** The client's SSLRequest. A server answers with the byte S if it has TLS, and with N if it has none. */
const sslRequest = Buffer.from([0, 0, 0, 8, 0x04, 0xd2, 0x16, 0x2f]);

/**
 * Returns the encrypted connection, or undefined if the server has no TLS. The certificate is not verified. Throws if
 * the connection closes.
 */
export async function upgradeToTls(plain: Socket, identity: SecureContextOptions = {}): Promise<TLSSocket | undefined> {
  plain.write(sslRequest);
  const answer = await readByte(plain);
  if (answer === 'N') return undefined;
  if (answer !== 'S') throw new Error('the server sent no answer to SSLRequest');
  const secure = connect({ socket: plain, rejectUnauthorized: false, ...identity });
  await waitForSocketEvent(secure, 'secureConnect');
  return secure.on('error', () => undefined);
}

/**
 * Waits until the TCP connection is open (`connect`) or the TLS handshake is complete (`secureConnect`). Throws if the
 * connection fails.
 */
export function waitForSocketEvent(socket: Socket, name: 'connect' | 'secureConnect'): Promise<void> {
  return new Promise((resolve, reject) => {
    socket.once('error', reject).once('close', () => reject(new Error('closed')));
    socket.once(name, () => resolve());
  });
}

/** Returns the next byte of a connection. All data after that byte remain unread, because they belong to TLS. */
function readByte(socket: Socket): Promise<string> {
  return new Promise((resolve, reject) => {
    socket.once('close', () => reject(new Error('closed')));
    socket.on('readable', function ready(): void {
      const byte = socket.read(1) as Buffer | null;
      if (byte === null) return;
      socket.off('readable', ready);
      resolve(byte.toString('latin1'));
    });
  });
}
