// Finds the changes that are under way or unfinished, on any node.
import { getCurrentChange } from '../../lib/changes/current.ts';
import { workAttribute } from '../../lib/changes/holder.ts';
import { openOwnCopy, type OwnCopy } from '../../lib/changes/own-copy.ts';
import { listOwnWork, readOwnItems } from '../../lib/changes/own-node.ts';
import { listChanges } from '../../lib/changes/record.ts';
import { adviseContinuation, describeUnfinished, findUnfinished } from '../../lib/changes/unfinished.ts';
import { describeRunning, type Work } from '../../lib/changes/work.ts';
import { isStepOfChange } from '../../lib/host/login/caller.ts';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import type { Exec } from '../../lib/host/processes/exec.ts';
import { getOwn } from '../../lib/own-property.ts';
import { readPrivateAttribute } from '../../lib/pacemaker/private-attributes.ts';
import type { Measurements } from '../facts/topic.ts';
import { combineWork, listNodeChanges, type NodeChanges, type WorkFacts } from '../facts/topics/changes.ts';

const isForeign = ({ id }: Work): boolean => id !== getCurrentChange()?.id;

/**
 * A change that reads the status wants the remedies, and not the advice to wait for itself. An idle region costs no
 * program.
 */
export async function collectWork(measurements: Measurements, exec: Exec): Promise<WorkFacts> {
  if (isStepOfChange()) return { running: [], unfinished: undefined };
  const nodes = listNodeChanges(measurements);
  const held = nodes.some(({ running }) => running.length > 0)
    ? await readPrivateAttribute(exec, { name: workAttribute, timeoutMs: 5000, parse: (ids) => ids || undefined })
    : {};
  const present = nodes.map((one) => ({
    ...one,
    running: one.running.filter(({ id }) => getOwn(held, one.node)?.includes(id) ?? true),
  }));
  const work = combineWork(present, listOwnWork());
  return { ...work, running: work.running.filter(isForeign) };
}

/** For a node whose cluster does not answer; undefined if no change is at work there. */
export function describeOwnWork(): string | undefined {
  const work = listOwnWork().find((one) => one.isExclusive && one.summary !== undefined && isForeign(one));
  return work === undefined || isStepOfChange() ? undefined : `Under way: ${describeRunning(work)}. To do: wait`;
}

/** Without a cluster, this node's copy of the record may lack the end of a change. */
export function describeOwnUnfinished(): string | undefined {
  const work = listOwnWork().length > 0 ? undefined : findUnfinished(listChanges(readOwnItems()), timeOfDayMs());
  return work && `As far as this node knows, ${describeUnfinished(work)}: ${adviseContinuation(work)}`;
}

let ownCopy: OwnCopy | undefined;

/** A change may begin or end during the reading, so its holder is looked for before and after. */
export function reportOwnChanges(copy = (ownCopy ??= openOwnCopy())): NodeChanges {
  const running = listOwnWork();
  const { unfinished, ...summary } = copy.summarize();
  const isHeld = unfinished !== undefined && [...running, ...listOwnWork()].some(({ id }) => id === unfinished.id);
  return { ...summary, running, unfinished: isHeld ? undefined : unfinished };
}
