// Limits the number of HTTP connections in total and per address, so that one client cannot use up all connections. If
// a client opens too many connections, or sends its requests too slowly, its own oldest connections are closed.
// https://nodejs.org/api/net.html#class-netblocklist
import { BlockList, type Socket } from 'node:net';
import { isLoopback, findAddressFamily, parseAddressRange } from '../../lib/host/network/address.ts';

/** Tracks the open HTTP connections, and enforces the limits on their number. */
export type ConnectionBudget = {
  /** Accepts a new connection, or closes it. */
  readonly admit: (socket: Socket) => void;
  /** Marks a connection as busy, so that it is not closed to make room for a new connection. */
  readonly begin: (socket: Socket) => void;
  /** Marks a connection as idle again. */
  readonly end: (socket: Socket) => void;
};

/** `ofAll`: the maximum number of connections in total. `ofAddress`: the maximum for one client address. */
export type ConnectionLimits = {
  readonly ofAll: number;
  readonly ofAddress: number;
  /**
   * The networks whose requests are answered; undefined to answer every address. Loopback addresses are always allowed.
   */
  readonly allow?: BlockList | undefined;
};

/** `answers`: true while the endpoint is answering a request on this connection. */
type OpenConnection = { readonly socket: Socket; readonly address: string; answers: boolean };

export function createConnectionBudget({ ofAll, ofAddress, allow }: ConnectionLimits): ConnectionBudget {
  // The connections, oldest first.
  const held = new Map<Socket, OpenConnection>();
  const closeOldest = (among: readonly OpenConnection[]): boolean => {
    const idle = among.find(({ answers }) => !answers);
    if (idle !== undefined) drop(idle.socket);
    return idle !== undefined;
  };
  const drop = (socket: Socket): void => {
    held.delete(socket);
    socket.destroy();
  };
  const hasRoom = (address: string): boolean => {
    const all = [...held.values()];
    const own = all.filter((one) => one.address === address);
    if (own.length >= ofAddress) return closeOldest(own);
    return all.length < ofAll || closeOldest(listConnectionsOfBusiestAddress(all));
  };
  const mark = (socket: Socket, answers: boolean): void => {
    const one = held.get(socket) ?? [...held.values()].find((other) => isSameConnection(other.socket, socket));
    if (one !== undefined) one.answers = answers;
  };
  return {
    admit: (socket) => {
      const address = removeIpv4MappingPrefix(socket.remoteAddress);
      if (!isAllowedAddress(address, allow) || !hasRoom(address)) return void socket.destroy();
      held.set(socket, { socket, address, answers: false });
      socket.once('close', () => held.delete(socket));
    },
    begin: (socket) => mark(socket, true),
    end: (socket) => mark(socket, false),
  };
}

/**
 * Returns true if two sockets have the same client address and port. Comparing the objects is not enough: with TLS,
 * `admit` gets the TCP socket, but requests arrive on the TLS socket that wraps it.
 */
const isSameConnection = (a: Socket, b: Socket): boolean =>
  a.remotePort === b.remotePort && a.remoteAddress === b.remoteAddress;

/** Returns the connections of the client address that has the most connections. */
function listConnectionsOfBusiestAddress(all: readonly OpenConnection[]): readonly OpenConnection[] {
  const listConnections = (address: string): readonly OpenConnection[] => all.filter((one) => one.address === address);
  const addresses = [...new Set(all.map(({ address }) => address))];
  return addresses.map(listConnections).reduce((most, own) => (own.length > most.length ? own : most), []);
}

/**
 * Returns true if requests from this address are allowed. Returns false for an empty address, which means that the
 * socket is closed.
 */
function isAllowedAddress(address: string, allow: BlockList | undefined): boolean {
  if (address === '') return false;
  if (allow === undefined || isLoopback(address)) return true;
  return allow.check(address, findAddressFamily(address) ?? 'ipv6');
}

/** Removes the prefix `::ffff:` that a dual-stack socket adds to an IPv4 address. */
const removeIpv4MappingPrefix = (address = ''): string => address.replace(/^::ffff:(?=\d+\.)/, '');

/** Returns the networks in a list such as `10.0.0.0/24,fd00::5`; undefined if the list is invalid. */
export function parseAllowedNetworks(text: string): BlockList | undefined {
  const list = new BlockList();
  for (const part of text.split(',')) {
    const range = parseAddressRange(part.trim());
    if (range === undefined) return undefined;
    list.addSubnet(part.trim().split('/')[0] ?? '', range.prefix, range.family);
  }
  return list;
}
