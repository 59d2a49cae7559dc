// Whether Pacemaker still saves the CIB on this node. After one failed write, as on a full disk, it saves nothing until it gets SIGPIPE
// (daemons/based/based_io.c). After a power loss, the node would then start with outdated records of who has the latest data.
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { monotonicMs } from '../../lib/host/clock.ts';
import { readTextIfSmall } from '../../lib/host/files/bounded-read.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { View } from '../../lib/pacemaker/cib/region-view.ts';
import { parseCib, type Cib } from '../../lib/pacemaker/cib/sections.ts';
import type { Warning } from '../../meta/status-problems.ts';
import type { Measurer } from '../measurements/measurer.ts';
import { readTopic, type Topic } from '../measurements/topic.ts';
import type { FactsOutsideCib } from '../status/facts.ts';

const file = '/var/lib/pacemaker/cib/cib.xml';
const topic: Topic<boolean> = { name: 'cib_saved', subject: 'its copy of the CIB', schema: z.boolean() };

/** The time that Pacemaker gets to save a change. */
const savingMs = 20_000;

const maxFileBytes = 16 * 1024 ** 2;

/** The epoch alone does not decide, because Pacemaker does not save a mere `cibadmin --bump`. */
function isUpToDate(saved: string, live: Cib): boolean {
  if (Number(/ epoch="(\d+)"/.exec(saved)?.[1]) >= Number(live.attributes['epoch'])) return true;
  try {
    return isDeepStrictEqual(parseCib(saved).configuration, live.configuration);
  } catch (error) {
    if (error instanceof OperationalError) return false;
    throw error;
  }
}

/** Returns a function that is false once the file has kept one outdated text for too long. */
export function createSaveJudge(): (saved: string, live: Cib, nowMs: number) => boolean {
  let behind: { readonly saved: string; readonly sinceMs: number } | undefined;
  return (saved, live, nowMs) => {
    if (isUpToDate(saved, live)) behind = undefined;
    else if (behind?.saved !== saved) behind = { saved, sinceMs: nowMs };
    return behind === undefined || nowMs - behind.sinceMs < savingMs;
  };
}

export function createSavedCibMeasurer(): Measurer<boolean> {
  const judge = createSaveJudge();
  return {
    topic,
    intervalMs: 5000,
    limitMs: 5000,
    measure: ({ cib }) => Promise.resolve(judge(readTextIfSmall(file, maxFileBytes) ?? '', cib, monotonicMs())),
  };
}

/** The second command makes a harmless change, because only a change is saved. */
const remedy = 'pkill -PIPE -x pacemaker-based && crm_attribute --name last-lrm-refresh --update $(date +%s)';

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
      todo: `when that directory is writable: ${remedy}, on ${node.name}`,
    };
  });
}
