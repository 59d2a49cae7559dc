// The lists of connections that a node knows: its own, and those of the other nodes.
import * as z from 'zod';
import { isAddress } from '../../../lib/host/network/address.ts';

const addressSchema = z.string().max(45).refine(isAddress);
const portSchema = z.int().min(1).max(65_535);

/**
 * The clients of one address, during one stay on one node. Only that node raises the version. The next node with the
 * address closes the list, after it has reset the connections. So two lists never compete, and no clock orders them.
 */
export const listSchema = z.object({
  id: z.string().max(64),
  version: z.int(),
  address: addressSchema,
  port: portSchema,
  clients: z.array(z.tuple([addressSchema, portSchema])),
});

export type ClientList = z.infer<typeof listSchema>;
export type Client = ClientList['clients'][number];
export type Endpoint = Pick<ClientList, 'address' | 'port'>;
/** The version of each open list, by its id. */
export type Summary = readonly (readonly [string, number])[];

const closedVersion = Number.MAX_SAFE_INTEGER;
const maxLists = 128;

export const isOpen = ({ version }: ClientList): boolean => version < closedVersion;
export const closeList = (list: ClientList): ClientList => ({ ...list, version: closedVersion, clients: [] });
export const formatEndpoint = ({ address, port }: Endpoint): string => `${address}:${port}`;

export type Ledger = {
  /** Keeps a list, unless the same or a later version is known. */
  readonly put: (list: ClientList) => void;
  readonly get: (id: string) => ClientList | undefined;
  readonly listOpen: () => readonly ClientList[];
  /** Returns what a node with this summary lacks. */
  readonly listNews: (summary: Summary) => readonly ClientList[];
};

export function createLedger(onChange: () => void): Ledger {
  /** In the order of their last change. */
  const lists = new Map<string, ClientList>();
  return {
    put: (list) => {
      if (list.version <= (lists.get(list.id)?.version ?? -1)) return;
      lists.delete(list.id);
      const oldest = lists.values().find((one) => !isOpen(one)) ?? lists.values().next().value;
      if (lists.size >= maxLists && oldest !== undefined) lists.delete(oldest.id);
      lists.set(list.id, list);
      onChange();
    },
    get: (id) => lists.get(id),
    listOpen: () => [...lists.values()].filter(isOpen),
    listNews: (summary) => {
      const known = new Map(summary);
      return [...lists.values()].filter((one) => one.version > (known.get(one.id) ?? (isOpen(one) ? -1 : Infinity)));
    },
  };
}
