// The bench's row for clients with libpq's default settings, which wait for a query or a notification during the power
// loss.
import { findLastTold, startStockClients, watchAddresses } from '../../harness/stock-clients/clients.ts';
import { vipAddress } from '../../harness/testbed/layout.ts';
import { sleep } from '../../harness/testbed/processes.ts';
import { becomesTrue } from '../../harness/waiting.ts';
import type { Cluster } from './failover/cluster.ts';
import { patienceSeconds, toldRow, type Work } from './failover/rows.ts';
import type { Result } from './failover/summary.ts';

/** Plays the fault, and adds the row's sample if the work has that row. */
export async function withWaitingClients(
  { stage, subject }: Cluster,
  { rows }: Work,
  play: () => Promise<readonly Result[]>,
): Promise<readonly Result[]> {
  if (!rows.includes(toldRow)) return play();
  using stack = new DisposableStack();
  const findStart = watchAddresses(stage, stack);
  const clients = await startStockClients(
    stage,
    [{ driver: 'libpq', host: vipAddress, habits: ['query', 'listen'] }],
    stack,
  );
  await sleep(1000); // the age of the youngest connection
  const sinceMs = Date.now();
  const results = await play();
  const [{ name }, startMs] = [toldRow, findStart(vipAddress)];
  if (startMs === undefined) return [...results, { name, subject, reason: 'the start of the address was not seen' }];
  const measure = (): number => (findLastTold(clients, sinceMs) - startMs) / 1000;
  await becomesTrue(() => measure() < Infinity, { seconds: patienceSeconds - (Date.now() - startMs) / 1000 });
  return [...results, { name, subject, value: Math.min(measure(), patienceSeconds) }];
}
