// Limits how many connections a voter accepts, in total and from each address, and how long a connection lasts.
import type { Server, Socket } from 'node:net';
import { limits } from '../../lib/limits.ts';

export type ConnectionLimits = {
  readonly total: number;
  /**
   * The maximum number of connections from one address: `ofPair` if the address belongs to a site, `ofOther` for any
   * other address.
   */
  readonly ofPair: number;
  readonly ofOther: number;
  /** Time after which a connection is closed, in ms. */
  readonly deadlineMs: number;
};

export const defaultConnectionLimits: ConnectionLimits = {
  total: limits.voterConnections.max,
  ofPair: limits.voterSiteConnections.max,
  ofOther: limits.voterOtherConnections.max,
  deadlineMs: limits.voterTime.max * 1000,
};

type OpenConnection = {
  readonly socket: Socket;
  readonly address: string;
  /** Whether the client has sent no request yet. */
  idle: boolean;
};

/**
 * Calls `handle` for each accepted connection. `handle` must call `busy` after receiving a request, so that the
 * connection is not closed to make room for a new connection. `pair`: the addresses of the sites.
 */
export function limitConnections(
  server: Server,
  { pair, bounds = defaultConnectionLimits }: { readonly pair: readonly string[]; readonly bounds?: ConnectionLimits },
  handle: (socket: Socket, busy: () => void) => void,
): void {
  const open = new Set<OpenConnection>(); // oldest first
  server.on('connection', (socket) => {
    const connection: OpenConnection = { socket, address: socket.remoteAddress ?? '', idle: true };
    const victim = selectConnectionToClose([...open], connection.address, { pair, bounds });
    if (victim === 'none idle') return void socket.destroy();
    victim?.socket.destroy();
    if (victim !== undefined) open.delete(victim);
    open.add(connection);
    const deadline = setTimeout(() => socket.destroy(), bounds.deadlineMs);
    socket.on('error', () => socket.destroy());
    socket.on('close', () => {
      clearTimeout(deadline);
      open.delete(connection);
    });
    handle(socket, () => (connection.idle = false));
  });
}

/**
 * Returns the idle connection that must be closed before a new connection is accepted. Returns `none idle` if the new
 * connection must be refused, and undefined if no limit is reached.
 */
function selectConnectionToClose(
  open: readonly OpenConnection[],
  address: string,
  { pair, bounds }: { readonly pair: readonly string[]; readonly bounds: ConnectionLimits },
): OpenConnection | 'none idle' | undefined {
  const same = open.filter((one) => one.address === address);
  const most = pair.includes(address) ? bounds.ofPair : bounds.ofOther;
  if (same.length >= most) return same.find(({ idle }) => idle) ?? 'none idle';
  if (open.length < bounds.total) return undefined;
  const idle = open.filter((one) => one.idle);
  return idle.find((one) => !pair.includes(one.address)) ?? idle[0] ?? 'none idle';
}
