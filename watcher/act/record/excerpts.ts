// Adds this node's log lines about each event to the region's record. So every node prints the same history, also after
// the loss of this one.
import { randomBytes } from 'node:crypto';
import type { OwnCopy } from '../../../lib/changes/own-copy.ts';
import { findLastSequence } from '../../../lib/changes/record.ts';
import { monotonicMs, timeOfDayMs } from '../../../lib/host/clock.ts';
import { getAttribute, type View } from '../../../lib/pacemaker/cib/region-view.ts';
import type { ClusterLogLine } from '../../../lib/pacemaker/cluster-log.ts';
import { unitMs } from '../../../lib/units/duration.ts';
import { listRecordedLines } from '../../../status/history/node-records.ts';
import { readOwnExcerpt } from '../../../status/history/recorder/saved-history.ts';
import type { Actor } from '../../actor.ts';
import type { MeasureContext } from '../../measurer.ts';

/** The time for the last log lines of an event. */
const settleMs = 15_000;
/** A reading begins before the end of the last excerpt, because the recorder adds the time of the last write later. */
const overlapMs = 900_000;
const longestMs = 7 * unitMs.days;

const describeState = (view: View): string =>
  view.nodes.map((node) => [node.online, node.role, node.failedAt, getAttribute(view, node, 'status')]).join();

async function readNewLines(
  copy: OwnCopy,
  { view, node, exec }: MeasureContext,
  read: typeof readOwnExcerpt,
): Promise<readonly ClusterLogLine[]> {
  const own = listRecordedLines(copy.listItems()).flatMap((excerpt) => (excerpt.node === node ? excerpt.lines : []));
  const known = new Set(own.map(({ atMs, text }) => `${atMs} ${text}`));
  const nowMs = timeOfDayMs();
  const endMs = Math.max(nowMs - longestMs, Math.min(nowMs, own.at(-1)?.atMs ?? nowMs));
  return (await read(view, endMs - overlapMs, exec)).filter(({ atMs, text }) => !known.has(`${atMs} ${text}`));
}

/** The start of the watcher counts as an event, because a lost node has written nothing about its end. */
export function createExcerptTask(copy: OwnCopy, read = readOwnExcerpt, readClockMs = monotonicMs): Actor {
  let state = '';
  /** The reading after the first change of an event, and after its last. */
  let dueTimes: readonly number[] = [];
  const act: Actor['act'] = async (context) => {
    const { view, node, exec } = context;
    const nowMs = readClockMs();
    if (state !== describeState(view)) {
      state = describeState(view);
      dueTimes = [...dueTimes.slice(0, 1), nowMs + settleMs];
    }
    if (nowMs < (dueTimes[0] ?? Infinity)) return;
    dueTimes = dueTimes.filter((dueMs) => dueMs > nowMs);
    const lines = await readNewLines(copy, context, read);
    if (lines.length === 0) return;
    const sequence = findLastSequence(copy.listItems()) + 1;
    const excerpt = { id: randomBytes(6).toString('hex'), revision: 0, sequence, node, lines };
    await copy.add([excerpt], exec);
  };
  return { topic: { name: 'excerpt' }, intervalMs: 5000, limitMs: 400_000, act };
}
