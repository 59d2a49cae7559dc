// Whether Pacemaker still saves the CIB on this node. After one failed write, as on a full disk, it saves nothing until it gets SIGPIPE
// (daemons/based/based_io.c). After a power loss, the node would then start with outdated records of who has the latest data.
import * as z from 'zod';
import { monotonicMs } from '../../lib/host/clock.ts';
import { readFirstLine } from '../../lib/host/files/bounded-read.ts';
import type { View } from '../../lib/pacemaker/cib/region-view.ts';
import type { Warning } from '../../meta/status-problems.ts';
import type { Measurer } from '../measurements/measurer.ts';
import { readTopic, type Topic } from '../measurements/topic.ts';
import type { FactsOutsideCib } from '../status/facts.ts';

const file = '/var/lib/pacemaker/cib/cib.xml';
const topic: Topic<boolean> = { name: 'cib_saved', subject: 'its copy of the CIB', schema: z.boolean() };

/** The time that Pacemaker gets to save a change. */
const savingMs = 20_000;

/** Returns a function that is false once the file has stayed at one outdated epoch for too long. A missing file has the epoch -1. */
export function createSaveJudge(): (epochs: Readonly<Record<'live' | 'saved', number>>, nowMs: number) => boolean {
  let behind: { readonly saved: number; readonly sinceMs: number } | undefined;
  return ({ live, saved }, nowMs) => {
    if (saved >= live) behind = undefined;
    else if (behind?.saved !== saved) behind = { saved, sinceMs: nowMs };
    return behind === undefined || nowMs - behind.sinceMs < savingMs;
  };
}

function readSavedEpoch(): number {
  return Number(/ epoch="(\d+)"/.exec(readFirstLine(file, 2048) ?? '')?.[1] ?? -1);
}

export function createSavedCibMeasurer(): Measurer<boolean> {
  const judge = createSaveJudge();
  return {
    topic,
    intervalMs: 5000,
    limitMs: 5000,
    measure: ({ cib }) =>
      Promise.resolve(judge({ live: Number(cib.attributes['epoch']), saved: readSavedEpoch() }, monotonicMs())),
  };
}

export function findUnsavedCibs(
  { nodes }: View,
  { measurements }: Pick<FactsOutsideCib, 'measurements'>,
): readonly Warning[] {
  return nodes.flatMap((node): Warning | [] => {
    const reading = readTopic(measurements, node, topic);
    if (!('value' in reading) || reading.value) return [];
    return {
      code: 'CIB_NOT_SAVED',
      node: node.name,
      says: `Pacemaker on ${node.name} has stopped saving ${file}, as it does after one failed write`,
      todo: `when that directory is writable: pkill -PIPE -x pacemaker-based && cibadmin --bump, on ${node.name}`,
    };
  });
}
