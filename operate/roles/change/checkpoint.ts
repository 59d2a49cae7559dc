// Lets the primary write a checkpoint while clients work, wherever the command runs. That leaves little for the
// shutdown checkpoint, which must fit into a timeout of Pacemaker.
import { setTimeout as sleep } from 'node:timers/promises';
import { buildSuperuserTarget } from '../../../agent/act/server.ts';
import { findOwnPostmaster, readOwnPidFile } from '../../../agent/look/files.ts';
import { timeOfDayMs } from '../../../lib/host/clock.ts';
import type { Exec } from '../../../lib/host/processes/exec.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { readLocalName } from '../../../lib/pacemaker/attributes.ts';
import { findNode, findPrimaryNode, type NodeView, type View } from '../../../lib/pacemaker/cib/region-view.ts';
import { describeSessionFailure } from '../../../lib/postgres/client/failure.ts';
import { openSession, type ConnectionTarget } from '../../../lib/postgres/client/session.ts';
import { watchCheckpointer } from '../../../lib/postgres/recovery/sample.ts';
import { readMeasurements } from '../../../status/collect/measurements.ts';
import { createMonitorContext } from '../../../status/collect/server/local-query.ts';
import { readEntries, readTopic } from '../../../status/facts/topic.ts';
import { shutdownRequestAttribute, shutdownTopic, type ShutdownAnswer } from '../../../status/facts/topics/shutdown.ts';
import { writeAttribute } from './programs.ts';
import type { PreparationWorld } from './successor-test.ts';

/** How long a checkpoint is awaited that does not advance. */
const maxIdleMs = 30_000;
const noticeMs = 5000;
const pollMs = 200;

const readWatcherEntry = async (primary: NodeView, exec: Exec) =>
  getOwn(readEntries(await readMeasurements(exec), primary), shutdownTopic.name);

const isOwnNode = async (view: View, node: NodeView, exec: Exec): Promise<boolean> =>
  findNode(view, await readLocalName(exec)) === node;

/** For the plan: returns a warning if no program can write the checkpoint in advance. */
export async function describeMissingCheckpoint(view: View, exec: Exec): Promise<readonly string[]> {
  const primary = findPrimaryNode(view);
  if (primary === undefined || (await isOwnNode(view, primary, exec))) return [];
  if ((await readWatcherEntry(primary, exec)) !== undefined) return [];
  return [
    `Warning: no watcher of this version runs on ${primary.name}, so its checkpoint must end within Pacemaker's timeout, or the server is crashed. To wait for the checkpoint, run this command on ${primary.name}.`,
  ];
}

/** Returns what the primary's watcher has found that would delay the shutdown. */
export async function writeCheckpoint(view: View, world: PreparationWorld): Promise<readonly string[]> {
  const primary = findPrimaryNode(view);
  if (primary === undefined) return [];
  const notice = setTimeout(() => world.report('clients continue while the primary writes a checkpoint'), noticeMs);
  try {
    const { failure, blockers } = (await isOwnNode(view, primary, world.exec))
      ? { failure: await writeOwnCheckpoint(view, world), blockers: [] }
      : await askWatcher(primary, world);
    if (failure !== undefined) world.report(`the checkpoint is left to the shutdown: ${failure}`);
    return blockers;
  } finally {
    clearTimeout(notice);
  }
}

/** Lets the watcher of a standby do in advance what the slots of consumers need. The promotion does the rest. */
export async function prepareForSlots(standby: NodeView, world: PreparationWorld): Promise<void> {
  const says = `clients continue while ${standby.name} prepares for the replication slots`;
  const notice = setTimeout(() => world.report(says), noticeMs);
  const { failure } = await askWatcher(standby, world).finally(() => clearTimeout(notice));
  if (failure !== undefined) world.report(`${standby.name} is not prepared for the replication slots: ${failure}`);
}

async function askWatcher(server: NodeView, { exec, stopping }: PreparationWorld): Promise<Omit<ShutdownAnswer, 'id'>> {
  const id = String(timeOfDayMs());
  const request = (value: string | undefined) =>
    writeAttribute({ ...shutdownRequestAttribute, node: server.name, value }, exec);
  await request(id);
  try {
    for (; !stopping(); await sleep(pollMs)) {
      const measurements = await readMeasurements(exec);
      const reading = readTopic(measurements, server, shutdownTopic);
      if ('value' in reading && reading.value.id === id) return reading.value;
      const { failure } = getOwn(readEntries(measurements, server), shutdownTopic.name) ?? {
        failure: `no watcher answers on ${server.name}`,
      };
      if (failure !== undefined) return { failure, blockers: [] };
    }
    return { blockers: [] };
  } finally {
    await request(undefined);
  }
}

/** On the server's node. Returns why the checkpoint has not ended; undefined if it has. */
export async function writeOwnCheckpoint(
  view: View,
  { exec, stopping }: Omit<PreparationWorld, 'report'>,
): Promise<string | undefined> {
  const context = await createMonitorContext(view, exec);
  const postmaster = context && findOwnPostmaster(context, readOwnPidFile(context));
  if (context === undefined || postmaster === undefined) return 'PostgreSQL does not run';
  const isWorking = watchCheckpointer(postmaster, maxIdleMs);
  return runCheckpointWhile(() => !stopping() && isWorking(), buildSuperuserTarget(context)).then(
    () => undefined,
    (error: unknown) => describeSessionFailure(error).message,
  );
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
