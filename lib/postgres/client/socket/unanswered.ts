// Bounds the server processes that this program leaves behind when it gives up. A login that waits for a lock cannot be
// ended from outside. The server applies the settings of the start-up packet, and sends the key for a cancel request,
// only after it has the lock (postinit.c, InitPostgres). Nor does a process that waits for a lock, a disk or a standby
// notice that its client has left. So the connection stays open until the server shows that it has moved on, and
// meanwhile counts against the same request.
import type { GuardedSocket } from './guarded-socket.ts';

/** A login to a database, or with `sql` a statement in it. */
export type Request = Readonly<{ host: string; port: number; database: string; sql?: string }>;

/** With two, one frozen server process does not keep this program out. */
const maxUnanswered = 2;

const unanswered = new Map<GuardedSocket, string>();

const formatKey = ({ host, port, database, sql }: Request): string => JSON.stringify([host, port, database, sql]);

/** The error of a request that was not sent. */
export class HeldBackError extends Error {
  override readonly name = 'HeldBackError';
}

/**
 * Throws `HeldBackError` while the server has not answered the earlier requests of this kind. It first calls
 * `onSignOfLife` if the server has sent anything on one of their connections.
 */
export function requireTurn(request: Request, onSignOfLife?: () => void): void {
  if (unanswered.size === 0) return;
  const key = formatKey(request);
  const waiting = [...unanswered].flatMap(([socket, other]) => (other === key ? socket : []));
  if (waiting.length < maxUnanswered) return;
  if (waiting.some(({ bytesRead }) => bytesRead > 0)) onSignOfLife?.();
  const requests = request.sql === undefined ? 'logins' : 'runs of the statement';
  throw new HeldBackError(`${waiting.length} earlier ${requests} still wait for an answer`);
}

/** Gives up a request. The connection closes at the server's next byte, and keeps no program from ending. */
export function abandon(request: Request, socket: GuardedSocket): void {
  if (socket.pending || socket.destroyed) return void socket.destroy();
  unanswered.set(socket, formatKey(request));
  socket.once('close', () => unanswered.delete(socket));
  socket.closeAtNextByte();
  // Keepalives end the wait if the host is lost, or if its address has moved to another one.
  socket.setKeepAlive(true, 1000).unref();
}
