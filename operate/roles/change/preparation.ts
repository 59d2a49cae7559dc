// Does the long work before a planned shutdown, while clients can still write and no timeout of Pacemaker runs.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../../lib/host/clock.ts';
import type { Exec } from '../../../lib/host/processes/exec.ts';
import type { NodeView, View } from '../../../lib/pacemaker/cib/region-view.ts';
import { readMeasurements } from '../../../status/collect/measurements.ts';
import { readTopic } from '../../../status/facts/topic.ts';
import { formatRemedy } from '../../../status/report/wording.ts';
import { buildRefusal, type Refusal, type Shutdown } from '../region-command.ts';
import { backlogTopic, describeBacklog, type Backlog } from '../../../status/judge/nodes/backlog.ts';
import { testNodes, type PreparationWorld } from './successor-test.ts';
import { refuseBlockedShutdown } from '../switchover/shutdown-blockers.ts';
import { prepareForSlots, writeCheckpoint } from './checkpoint.ts';
import { listUnsynchronisedSlots } from './consumer-slots.ts';
import { createTransactionWait, type TransactionOptions } from '../../../lib/postgres/transactions/long.ts';
import { createPrimaryQuery } from './primary-queries.ts';

/** How long the preparation waits for work that does not advance. */
const maxIdleMs = 30_000;
const reportMs = 5000;

/** Returns a refusal if the server should not be stopped now. Nothing has been changed then. */
export async function prepareShutdown(
  shutdown: Shutdown,
  view: View,
  world: PreparationWorld & TransactionOptions,
): Promise<Refusal | undefined> {
  if (!shutdown.isOfPrimary) return testNodes(shutdown, view, world);
  const awaitTransactions = createTransactionWait(createPrimaryQuery(view, world.exec), world);
  const open = await awaitTransactions();
  if (open !== undefined) return open;
  if (shutdown.force === true || world.stopping()) return undefined;
  const refusal = await prepareServers(shutdown, view, world);
  if (refusal !== undefined) return refusal;
  // One long wait would outdate the preparation, and a transaction may have become long during it. So there are two.
  return awaitTransactions();
}

/** The work before a shutdown of the primary, in its order. */
async function prepareServers(shutdown: Shutdown, view: View, world: PreparationWorld): Promise<Refusal | undefined> {
  const { successor, candidates = [] } = shutdown;
  if (successor !== undefined) {
    const slow = await awaitReplay(successor, world);
    if (slow !== undefined) return slow;
  }
  const unfit = await testNodes(shutdown, view, world);
  if (unfit !== undefined) return unfit;
  const blockers = await writeCheckpoint(view, world);
  if (successor !== undefined && blockers.length > 0) return refuseBlockedShutdown(blockers);
  for (const standby of candidates)
    if (listUnsynchronisedSlots(view, standby).length > 0) await prepareForSlots(standby, world);
  return undefined;
}

async function awaitReplay(node: NodeView, { exec, stopping, report }: PreparationWorld): Promise<Refusal | undefined> {
  let least = { bytes: Infinity, atMs: monotonicMs() };
  for (; !stopping(); await sleep(reportMs)) {
    const backlog = await readLongBacklog(node, exec);
    const [problem] = describeBacklog(node.name, backlog);
    if (backlog === undefined || problem === undefined) break;
    const { says, todo } = problem;
    if (backlog.bytes < least.bytes) least = { bytes: backlog.bytes, atMs: monotonicMs() };
    if (monotonicMs() - least.atMs > maxIdleMs)
      return buildRefusal(
        says,
        `${formatRemedy(todo)}; or let the clients wait for the replay: cfha switchover --force`,
      );
    report(`clients continue while ${says}`);
  }
  return undefined;
}

/** A blocked replay is no reason to wait, because the promotion ends the queries that block it. */
async function readLongBacklog(node: NodeView, exec: Exec): Promise<Extract<Backlog, { bytes: number }> | undefined> {
  const reading = readTopic(await readMeasurements(exec), node, backlogTopic);
  return 'value' in reading && 'bytes' in reading.value && reading.value.replay !== 'blocked'
    ? reading.value
    : undefined;
}
