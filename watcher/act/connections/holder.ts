// What a node does while it has an address: record the connections, and reset those of the earlier holders.
import { randomUUID } from 'node:crypto';
import { networkInterfaces } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../../lib/host/clock.ts';
import { isTentative } from '../../../lib/host/network/own-addresses.ts';
import type { Failures } from './failures.ts';
import { formatEndpoint, isOpen, type Client, type Endpoint, type Ledger } from './ledger.ts';
import { resetConnections } from './reset.ts';
import { createArrivalTest, openTcpTable } from './tcp-table.ts';
import { tickleClients, type RunPrivileged } from './tickle.ts';

export type HolderContext = {
  readonly log: (line: string) => void;
  readonly failures: Failures;
  readonly isGranted: (address: string) => Promise<boolean>;
  readonly runPrivileged: RunPrivileged;
};

export type Holder = {
  /** Begins and ends the stays, by the addresses that this node has now. */
  readonly follow: (endpoints: readonly Endpoint[]) => void;
  /** Starts the reset of each list that has none yet. */
  readonly inherit: () => void;
};

/** The time during which this node has an address. `id`: that of its list. `resetting`: the ids of inherited lists. */
type Stay = { readonly endpoint: Endpoint; readonly resetting: Set<string>; id: string; hasEnded: boolean };

const lookMs = 700;
/** A table with more than 35,000 sockets is read less often, which limits the cost. */
const restMsPerSocket = 0.02;

function record(stay: Stay, clients: Client[], ledger: Ledger): void {
  const last = ledger.get(stay.id);
  if ((last?.clients ?? []).join() === clients.join()) return;
  const version = last !== undefined && isOpen(last) ? last.version + 1 : 0;
  if (version === 0) stay.id = randomUUID();
  ledger.put({ ...stay.endpoint, id: stay.id, version, clients });
}

async function inherit(
  stay: Stay,
  ledger: Ledger,
  { log, failures, isGranted, runPrivileged }: HolderContext,
): Promise<void> {
  const { endpoint, resetting } = stay;
  const name = formatEndpoint(endpoint);
  const lists = ledger
    .listOpen()
    .filter((one) => formatEndpoint(one) === name && one.id !== stay.id && !resetting.has(one.id));
  if (lists.length === 0) return;
  for (const { id } of lists) resetting.add(id);
  await failures.attempt(`resetting at ${name}`, () =>
    resetConnections(endpoint, lists, {
      ledger,
      log,
      pause: (ms) => sleep(ms, undefined, { ref: false }).then(() => !stay.hasEnded),
      isGranted: async () =>
        (await failures.attempt(
          'asking the cluster',
          () => !isTentative(endpoint.address) && isGranted(endpoint.address),
        )) === true,
      readLive: () => openTcpTable().readClients(endpoint),
      tickle: (clients) =>
        failures.attempt(`tickling the clients of ${name}`, () => tickleClients(endpoint, clients, runPrivileged)),
    }),
  );
  for (const { id } of lists) resetting.delete(id);
}

/** A balancer with direct routing needs the address on the loopback device of every node. */
function selectHeld(endpoints: readonly Endpoint[]): ReadonlyMap<string, Endpoint> {
  const own = Object.values(networkInterfaces()).flatMap((all = []) => all.filter(({ internal }) => !internal));
  const held = endpoints.filter((one) => own.some(({ address }) => address === one.address));
  return new Map(held.map((one) => [formatEndpoint(one), one]));
}

/** A node without an address runs no timer. */
export function createHolder(ledger: Ledger, context: HolderContext): Holder {
  const stays = new Map<string, Stay>();
  let hasArrivals = createArrivalTest();
  let timer: NodeJS.Timeout | undefined;
  let restsUntilMs = 0;
  const recordAll = (some: Iterable<Stay>): void => {
    const beganMs = monotonicMs();
    const { readClients, countSockets } = openTcpTable();
    for (const stay of some) record(stay, readClients(stay.endpoint), ledger);
    restsUntilMs = beganMs + restMsPerSocket * countSockets();
  };
  const look = (): void => {
    if (monotonicMs() >= restsUntilMs && hasArrivals()) recordAll(stays.values());
  };
  const inheritAll = (): void => stays.forEach((stay) => void inherit(stay, ledger, context));
  const follow: Holder['follow'] = (endpoints) => {
    const held = selectHeld(endpoints);
    const ended = [...stays].filter(([name]) => !held.has(name));
    const started = [...held].filter(([name]) => !stays.has(name));
    if (ended.length + started.length === 0) return;
    for (const [name, stay] of ended) stay.hasEnded = stays.delete(name);
    for (const [name, endpoint] of started)
      stays.set(name, { endpoint, resetting: new Set(), id: '', hasEnded: false });
    hasArrivals = createArrivalTest();
    clearInterval(timer);
    if (stays.size > 0) timer = setInterval(() => void context.failures.attempt('recording', look), lookMs).unref();
    inheritAll();
    recordAll(ended.map(([, stay]) => stay));
  };
  return { follow, inherit: inheritAll };
}
