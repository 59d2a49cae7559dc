// The UDP sockets over which the nodes exchange their ledgers: one in each network between them.
import { createSocket, type Socket } from 'node:dgram';
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { createUnpacker, deriveKey, packMessage } from './datagrams.ts';
import { createExchange, messageSchema, type Exchange } from './exchange.ts';
import type { Failures } from './failures.ts';
import type { Ledger } from './ledger.ts';

/** `hosts`: the node's address or host name in each network. */
type Member = { readonly name: string; readonly hosts: readonly string[] };

export type ChannelSettings = {
  readonly own: Member;
  readonly peers: readonly Member[];
  readonly port: number;
  readonly secret: Buffer;
};

export type Channel = Pick<Exchange, 'greet'> & {
  /** Opens the sockets that are not open yet. */
  readonly bind: () => Promise<unknown>;
  /** Sends the ledger's changes, and repeats them until they are confirmed. */
  readonly spread: () => void;
  readonly close: () => void;
};

const repeatMs = 250;

/** A socket without an address could send from the virtual IP, which firewalls between the nodes do not admit. */
async function bindSocket(host: string, port: number): Promise<Socket> {
  const { address, family } = await lookup(host);
  const socket = createSocket({ type: family === 6 ? 'udp6' : 'udp4', recvBufferSize: 1024 ** 2 }).unref();
  try {
    await once(socket.bind(port, address), 'listening');
    return socket;
  } catch (error) {
    socket.close();
    throw error;
  }
}

export function createChannel(
  { own, peers, port, secret }: ChannelSettings,
  ledger: Ledger,
  failures: Failures,
): Channel {
  const key = deriveKey(secret);
  const sockets = new Map<number, Socket>();
  const exchange = createExchange(ledger, { node: own.name, peers: peers.map(({ name }) => name) }, (to, message) => {
    const datagrams = packMessage(message, key);
    for (const [network, host] of peers.find(({ name }) => name === to)?.hosts.entries() ?? []) {
      const note = (error: unknown): void => failures.note(`sending to ${host}`, error ?? undefined);
      for (const datagram of datagrams) sockets.get(network)?.send(datagram, port, host, note);
    }
  });
  let timer: NodeJS.Timeout | undefined;
  const spread = (afterMs: number): void => {
    clearTimeout(timer);
    timer = setTimeout(() => exchange.sendNews() && spread(repeatMs), afterMs).unref();
  };
  const listen = async (host: string, network: number): Promise<void> => {
    if (sockets.has(network)) return;
    const socket = await bindSocket(host, port);
    const unpack = createUnpacker(key);
    const receive = (datagram: Buffer): void => {
      const message = unpack(datagram);
      if (message !== undefined) exchange.receive(messageSchema.parse(message));
    };
    socket.on('message', (datagram) => void failures.attempt('receiving', () => receive(datagram)));
    socket.on('error', (error) => failures.note('receiving', error));
    sockets.set(network, socket);
  };
  return {
    greet: exchange.greet,
    spread: () => spread(0),
    bind: () =>
      Promise.all(own.hosts.map((host, n) => failures.attempt(`listening at ${host}`, () => listen(host, n)))),
    close: () => {
      clearTimeout(timer);
      for (const socket of sockets.values()) socket.close();
      sockets.clear();
    },
  };
}
