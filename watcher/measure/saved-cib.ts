// Whether Pacemaker still saves the CIB on this node. After one failed write, as on a full disk, it saves nothing until
// it gets SIGPIPE (daemons/based/based_io.c). After a power loss, the node would then start with outdated records of
// who has the latest data.
import { isDeepStrictEqual } from 'node:util';
import { monotonicMs } from '../../lib/host/clock.ts';
import { readTextIfSmall } from '../../lib/host/files/bounded-read.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { parseCib, type Cib } from '../../lib/pacemaker/cib/sections.ts';
import { savedCibFile } from '../../lib/pacemaker/cib/file.ts';
import { savedCibTopic } from '../../status/facts/topics/cluster.ts';
import { longRestMs, type Measurer } from '../measurer.ts';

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
    topic: savedCibTopic,
    intervalMs: 5000,
    limitMs: 5000,
    restMs: longRestMs,
    measure: ({ cib }) => Promise.resolve(judge(readTextIfSmall(savedCibFile, maxFileBytes) ?? '', cib, monotonicMs())),
  };
}
