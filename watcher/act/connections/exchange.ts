// Keeps the ledgers of all nodes equal, over a channel that may lose, repeat and reorder messages.
import * as z from 'zod';
import { listSchema, type Ledger, type Summary } from './ledger.ts';

/** `has`: the sender's summary. An answer never asks, so no exchange continues by itself. */
export const messageSchema = z.object({
  from: z.string(),
  asks: z.boolean(),
  has: z.array(z.tuple([z.string(), z.int()])),
  list: listSchema.optional(),
});

export type Message = z.infer<typeof messageSchema>;
export type Members = { readonly node: string; readonly peers: readonly string[] };

export type Exchange = {
  readonly receive: (message: Message) => void;
  /** Sends each peer what it has not confirmed. Returns true if there was any such list. */
  readonly sendNews: () => boolean;
  /** Asks each peer for an answer. Returns those that have not answered since the last call. */
  readonly greet: () => readonly string[];
};

type Peer = { readonly name: string; has: Summary; unanswered: number; isSilent: boolean };

/** After this many attempts a peer only gets greetings, until it is heard again. */
const maxUnanswered = 30;

export function createExchange(
  ledger: Ledger,
  { node, peers: names }: Members,
  send: (peer: string, message: Message) => void,
): Exchange {
  const peers = names.map((name): Peer => ({ name, has: [], unanswered: 0, isSilent: false }));
  const tell = ({ name }: Peer, asks: boolean, lists: readonly Message['list'][]): void => {
    const has = ledger.listOpen().map(({ id, version }): [string, number] => [id, version]);
    for (const list of lists) send(name, { from: node, asks, has, list });
  };
  return {
    receive: ({ from, asks, has, list }) => {
      const peer = peers.find(({ name }) => name === from);
      if (peer === undefined) return;
      // Only an answer proves both directions.
      Object.assign(peer, { has, unanswered: 0, isSilent: peer.isSilent && asks });
      if (list !== undefined) ledger.put(list);
      if (asks) tell(peer, false, [undefined, ...ledger.listNews(has)]);
    },
    sendNews: () => {
      const behind = peers.filter(
        ({ has, unanswered }) => unanswered < maxUnanswered && ledger.listNews(has).length > 0,
      );
      for (const peer of behind) {
        peer.unanswered++;
        tell(peer, true, ledger.listNews(peer.has));
      }
      return behind.length > 0;
    },
    greet: () => {
      const silent = peers.filter(({ isSilent }) => isSilent).map(({ name }) => name);
      for (const peer of peers) {
        peer.isSilent = true;
        tell(peer, true, [undefined]);
      }
      return silent;
    },
  };
}
