// Adds this node's log lines about each event to the region's record. So every node prints the same history, also after the loss of this one.
import { randomBytes } from 'node:crypto';
import type { OwnCopy } from '../../../lib/changes/own-copy.ts';
import { findLastSequence } from '../../../lib/changes/record.ts';
import { monotonicMs, timeOfDayMs } from '../../../lib/host/clock.ts';
import { getAttribute, type View } from '../../../lib/pacemaker/cib/region-view.ts';
import { unitMs } from '../../../lib/units/duration.ts';
import { listRecordedLines } from '../../../operate/history/node-script.ts';
import { readOwnExcerpt } from '../../../operate/recorder/saved-history.ts';
import type { Actor } from '../../actor.ts';

/** The time for the last log lines of an event. */
const settleMs = 30_000;
/** How far an excerpt reaches back: the first one, and one that continues an earlier one. */
const [firstMs, longestMs] = [900_000, 7 * unitMs.days];

const describeState = (view: View): string =>
  view.nodes
    .map((node) => [node.online, node.role, getAttribute(view, node, 'status'), getAttribute(view, node, 'timeline')])
    .join();

/** A line from the future, as after a step of the clock, must not hide the later ones. */
function findStartMs(copy: OwnCopy, node: string, nowMs: number): number {
  const times = listRecordedLines(copy.listItems())
    .filter((excerpt) => excerpt.node === node)
    .flatMap(({ lines }) => lines.at(-1)?.atMs ?? [])
    .filter((atMs) => atMs <= nowMs);
  return times.length === 0 ? nowMs - firstMs : Math.max(nowMs - longestMs, ...times.map((atMs) => atMs + 0.001));
}

/** The start of the watcher counts as an event, because a lost node has written nothing about its end. */
export function createExcerptTask(copy: OwnCopy, read = readOwnExcerpt, readClockMs = monotonicMs): Actor {
  let state = '';
  /** The reading after the first change of an event, and after its last. */
  let dueTimes: readonly number[] = [];
  const act: Actor['act'] = async ({ view, node, exec }) => {
    const nowMs = readClockMs();
    if (state !== describeState(view))
      [state, dueTimes] = [describeState(view), [...dueTimes.slice(0, 1), nowMs + settleMs]];
    if (nowMs < (dueTimes[0] ?? Infinity)) return;
    dueTimes = dueTimes.filter((dueMs) => dueMs > nowMs);
    const lines = await read(view, findStartMs(copy, node, timeOfDayMs()), exec);
    if (lines.length === 0) return;
    const sequence = findLastSequence(copy.listItems()) + 1;
    const excerpt = { id: randomBytes(6).toString('hex'), revision: 0, sequence, node, lines };
    await copy.add([excerpt], exec);
  };
  return { topic: { name: 'excerpt' }, intervalMs: 5000, limitMs: 400_000, act };
}
