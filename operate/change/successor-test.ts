// Keeps a planned change of the primary from moving the application to a node that cannot serve it.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs, timeOfDayMs } from '../../lib/host/clock.ts';
import type { Exec } from '../../lib/host/processes/exec.ts';
import { getOwn } from '../../lib/own-property.ts';
import { findPrimaryNode, getNodeName, type NodeView, type View } from '../../lib/pacemaker/cib/region-view.ts';
import { collectStatusFacts } from '../../status/collect/facts.ts';
import { readMeasurements } from '../../status/collect/measurements.ts';
import { requestAttribute } from '../../status/facts/request.ts';
import { readEntries, readTopic, type Measurements } from '../../status/facts/topic.ts';
import { placementTopic } from '../../status/facts/topics/cluster.ts';
import { disksTopic } from '../../status/facts/topics/disks.ts';
import { reachTopic } from '../../status/facts/topics/network.ts';
import { serverTopic } from '../../status/facts/topics/server.ts';
import { findUnfitness } from '../../status/judge/fitness.ts';
import { deriveRegion, type Region } from '../../status/judge/region.ts';
import { formatRemedy } from '../../status/report/wording.ts';
import type { CommandPlan } from '../region-command.ts';
import { writeAttribute } from './programs.ts';

type Refusal = Extract<CommandPlan, { refused: string }>;

export type PreparationWorld = {
  readonly exec: Exec;
  readonly stopping: () => boolean;
  readonly report: (line: string) => void;
};

/** A watcher reads the CIB every five seconds, and a measurement may take ten. */
const measuringMs = 25_000;
const pollMs = 500;
const awaitedTopics = [serverTopic, disksTopic, placementTopic, reachTopic];

/** Returns a refusal if every candidate is unfit. */
export function refuseUnfitCandidates(region: Region, candidates: readonly NodeView[]): Refusal | undefined {
  const faults = candidates.map(({ name }) => findUnfitness(region, name));
  const [fault] = faults;
  if (fault === undefined || faults.includes(undefined)) return undefined;
  return {
    refused: `the next primary could not serve the application: ${fault.says}`,
    todo: `${formatRemedy(fault.todo)}; or switch over anyway: cfha switchover --force`,
  };
}

/** Lets the primary and the candidates measure again, and then judges them. */
export async function testCandidates(
  candidates: readonly NodeView[],
  view: View,
  world: PreparationWorld,
): Promise<Refusal | undefined> {
  const nodes = [...candidates, findPrimaryNode(view) ?? []].flat();
  const before = await readMeasurements(world.exec);
  // The watchers that state the age of a measurement also take requests.
  const able = nodes.filter((node) =>
    Object.values(readEntries(before, node) ?? {}).some(({ within }) => within !== undefined),
  );
  if (able.length > 0) await measureAgain(able, world);
  const { view: present, facts } = await collectStatusFacts(view.resource, world.exec);
  for (const node of candidates) {
    const reading = readTopic(facts.measurements, node, serverTopic);
    if ('unknown' in reading)
      world.report(`whether ${node.name} can serve the application is unknown: ${reading.unknown}`);
  }
  return refuseUnfitCandidates(deriveRegion(present, facts), candidates);
}

async function measureAgain(nodes: readonly NodeView[], { exec, stopping, report }: PreparationWorld): Promise<void> {
  const id = String(timeOfDayMs());
  const request = (value: string | undefined) =>
    writeAttribute({ ...requestAttribute, node: getNodeName(nodes[0]), value }, exec);
  const hasAnswered = (entries: Measurements[string] | undefined): boolean =>
    awaitedTopics.every(({ name }) => getOwn(entries, name)?.request?.includes(id) === true);
  report(`clients continue while ${nodes.map(getNodeName).join(' and ')} measure whether the application can move`);
  await request(id);
  let waiting = nodes;
  for (const endMs = monotonicMs() + measuringMs; waiting.length > 0 && !stopping() && monotonicMs() < endMs;) {
    await sleep(pollMs);
    const measurements = await readMeasurements(exec);
    waiting = waiting.filter((node) => !hasAnswered(readEntries(measurements, node)));
  }
  await request(undefined);
  for (const { name } of waiting) report(`${name} has not measured again, so its last measurement counts`);
}
