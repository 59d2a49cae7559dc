// Does the long work before a planned shutdown of the primary, while clients can still write and no timeout of
// Pacemaker runs.
import { setTimeout as sleep } from 'node:timers/promises';
import { buildSuperuserTarget } from '../../agent/act/server.ts';
import { findOwnPostmaster, readOwnPidFile } from '../../agent/look/files.ts';
import { monotonicMs } from '../../lib/host/clock.ts';
import type { Exec } from '../../lib/host/processes/exec.ts';
import { findNode, findPrimaryNode, type NodeView, type View } from '../../lib/pacemaker/cib/region-view.ts';
import { describeSessionFailure } from '../../lib/postgres/client/failure.ts';
import { openSession, type ConnectionTarget } from '../../lib/postgres/client/session.ts';
import { watchCheckpointer } from '../../lib/postgres/recovery/sample.ts';
import { createMonitorContext } from '../../status/collect/server/local-query.ts';
import { readMeasurements } from '../../status/collect/measurements.ts';
import { readTopic } from '../../status/facts/topic.ts';
import { formatRemedy } from '../../status/report/wording.ts';
import { buildRefusal, type CommandPlan, type Preparation } from '../region-command.ts';
import { backlogTopic, describeBacklog, type Backlog } from '../../status/judge/nodes/backlog.ts';
import { testNodes, type PreparationWorld } from './successor-test.ts';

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
  if (refusal === undefined) await writeCheckpoint(view, world);
  return refusal;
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

/**
 * Leaves little for the shutdown checkpoint, which must fit into a timeout. That is possible only on the node of the
 * primary.
 */
async function writeCheckpoint(view: View, { exec, stopping, report }: PreparationWorld): Promise<void> {
  const context = await createMonitorContext(view, exec);
  if (context === undefined || findNode(view, context.call.node) !== findPrimaryNode(view)) return;
  const postmaster = findOwnPostmaster(context, readOwnPidFile(context));
  if (postmaster === undefined) return;
  const isWorking = watchCheckpointer(postmaster, maxIdleMs);
  const notice = setTimeout(() => report('clients continue while the primary writes a checkpoint'), reportMs);
  await runCheckpointWhile(() => !stopping() && isWorking(), buildSuperuserTarget(context))
    .catch((error: unknown) =>
      report(`the checkpoint is left to the shutdown: ${describeSessionFailure(error).message}`),
    )
    .finally(() => clearTimeout(notice));
}

async function runCheckpointWhile(mayContinue: () => boolean, target: ConnectionTarget): Promise<void> {
  const session = await openSession({ ...target, connectMs: 5000, timeoutMs: 86_400_000 });
  const watch = setInterval(() => {
    if (!mayContinue()) session.destroy();
  }, 500);
  await session.query('checkpoint').finally(() => {
    clearInterval(watch);
    session.end();
  });
}
