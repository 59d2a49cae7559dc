// Resets the connections that earlier holders of an address have left behind.
import { closeList, formatEndpoint, type Client, type ClientList, type Endpoint, type Ledger } from './ledger.ts';

export type ResetContext = {
  readonly ledger: Ledger;
  readonly log: (line: string) => void;
  /** Returns false if the address has left this node by the end of the pause. */
  readonly pause: (ms: number) => Promise<boolean>;
  /** True if this node has the address by right. */
  readonly isGranted: () => Promise<boolean>;
  readonly readLive: () => readonly Client[];
  readonly tickle: (clients: readonly Client[]) => Promise<unknown>;
};

/**
 * The pause after each round. No client confirms its reset, a packet may be lost, and a router may learn the address
 * late. Linux answers one wrong ACK of a connection in 500 ms.
 */
const pausesMs = [500, 500, 500, 1000, 2000, 4000, 8000, 15_000, 30_000, 0];

/**
 * A packet from a mere copy of the address would draw the clients to this node, which would then reset live
 * connections.
 */
async function waitForGrant({ pause, isGranted }: ResetContext): Promise<boolean> {
  for (let waitedMs = 0; ;) {
    const ms = Math.min(Math.max(100, waitedMs / 8), 10_000);
    if (!(await pause(ms))) return false;
    if (await isGranted()) return pause(0);
    waitedMs += ms;
  }
}

function listOrphans(lists: readonly ClientList[], { ledger, readLive }: ResetContext): readonly Client[] {
  const orphans = new Map(lists.flatMap(({ id }) => ledger.get(id)?.clients ?? []).map((one) => [one.join(), one]));
  if (orphans.size > 0) for (const live of readLive()) orphans.delete(live.join());
  return [...orphans.values()];
}

/** Closes the lists at the end. If the address leaves before, they stay open for its next holder. */
export async function resetConnections(
  endpoint: Endpoint,
  lists: readonly ClientList[],
  context: ResetContext,
): Promise<void> {
  let grant: Promise<boolean> | undefined;
  // After a clean stop the lists are empty, and no program competes with the switchover.
  const mayAct = (): Promise<boolean> => (grant ??= waitForGrant(context));
  for (const pauseMs of pausesMs) {
    const orphans = listOrphans(lists, context);
    const isFirst = grant === undefined;
    if (orphans.length > 0 && (await mayAct())) {
      if (isFirst) context.log(`resetting former connections to ${formatEndpoint(endpoint)}: ${orphans.length}`);
      await context.tickle(orphans);
    }
    if (!(await context.pause(pauseMs))) return;
  }
  if (await mayAct()) for (const list of lists) context.ledger.put(closeList(list));
}
