// Stalls of the machine itself: what every program on it feels, whatever the cluster does.
import { mkdtemp, open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { WriteGap } from '../../../../verify/measure/gaps.ts';
import { sleep } from '../processes.ts';

const everyMs = 20;

/** From one end of a synced write to the next one; in milliseconds of the run. */
export type Beat = Readonly<{ fromMs: number; toMs: number }>;

export type BeatWatch = Readonly<{ end: () => Promise<readonly Beat[]> }>;

/**
 * Writes and syncs a small file below `folder` every 20 ms until `end`, as an insert would. PostgreSQL's data are on
 * the same disk, so that an insert cannot be quicker than this.
 */
export async function watchBeats(folder: string, now: () => number): Promise<BeatWatch> {
  const own = await mkdtemp(join(folder, 'beats-'));
  const beats: Beat[] = [];
  const state = { done: false };
  const beating = (async () => {
    const file = await open(join(own, 'beat'), 'w');
    for (let fromMs = now(); !state.done; fromMs = beats.at(-1)?.toMs ?? fromMs) {
      await sleep(everyMs);
      await file.write(Buffer.alloc(8192), 0, 8192, 0);
      await file.datasync();
      beats.push({ fromMs, toMs: now() });
    }
    await file.close();
  })();
  return {
    end: async () => {
      state.done = true;
      await beating;
      await rm(own, { recursive: true, force: true });
      return beats;
    },
  };
}

/** Returns the seconds of a gap in which the machine worked: without the late parts of the beats that fall into it. */
export function secondsWithoutStalls(gap: WriteGap, beats: readonly Beat[]): number {
  const [from, to] = [gap.at * 1000, (gap.at + gap.seconds) * 1000];
  const stalled = beats.reduce((sum, beat) => {
    const late = { fromMs: beat.fromMs + 2 * everyMs, toMs: beat.toMs };
    return sum + Math.max(0, Math.min(to, late.toMs) - Math.max(from, late.fromMs));
  }, 0);
  return Math.max(0, gap.seconds - stalled / 1000);
}
