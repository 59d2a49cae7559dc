// Does the long work before a planned shutdown of the primary, while clients can still write and no timeout of
// Pacemaker runs.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../lib/host/clock.ts';
import type { Exec } from '../../lib/host/processes/exec.ts';
import type { NodeView, View } from '../../lib/pacemaker/cib/region-view.ts';
import { readMeasurements } from '../../status/collect/measurements.ts';
import { readTopic } from '../../status/facts/topic.ts';
import { formatRemedy } from '../../status/report/wording.ts';
import { buildRefusal, type CommandPlan, type Preparation } from '../region-command.ts';
import { backlogTopic, describeBacklog, type Backlog } from '../../status/judge/nodes/backlog.ts';
import { testNodes, type PreparationWorld } from './successor-test.ts';
import { refuseBlockedShutdown } from '../switchover/shutdown-blockers.ts';
import { prepareForSlots, writeCheckpoint } from './checkpoint.ts';
import { listUnsynchronisedSlots } from './consumer-slots.ts';

/** How long the preparation waits for work that does not advance. */
const maxIdleMs = 30_000;
const reportMs = 5000;

/** Returns a refusal if the successor does not catch up, or if a node's measurement speaks against the change. */
export async function prepareShutdown(
  preparation: Preparation,
  view: View,
  world: PreparationWorld,
): Promise<CommandPlan | undefined> {
  const { successor } = preparation;
  const refusal = (successor && (await awaitReplay(successor, world))) ?? (await testNodes(preparation, view, world));
  if (refusal !== undefined) return refusal;
  const blockers = await writeCheckpoint(view, world);
  const blocked = successor && refuseBlockedShutdown(blockers);
  if (blocked === undefined) await prepareCandidates(preparation, view, world);
  return blocked;
}

async function prepareCandidates({ candidates = [] }: Preparation, view: View, world: PreparationWorld): Promise<void> {
  for (const standby of candidates)
    if (listUnsynchronisedSlots(view, standby).length > 0) await prepareForSlots(standby, world);
}

async function awaitReplay(
  node: NodeView,
  { exec, stopping, report }: PreparationWorld,
): Promise<CommandPlan | undefined> {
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
