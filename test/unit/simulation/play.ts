import { expect } from '@jest/globals';
import type { Schedule } from '../../harness/simulation/schedule.ts';
import { simulate } from '../../harness/simulation/simulate.ts';

type Event = { readonly seconds: number; readonly node: string };

/** Plays a schedule, which must break no invariant. Returns a function that finds the events with a text. */
export function play(
  schedule: Pick<Schedule, 'mode' | 'nodes' | 'faults'> & Partial<Schedule>,
): (text: string) => readonly Event[] {
  const { violation, story } = simulate({ seed: 1, jitter: 1, watcher: true, ...schedule }, { told: true });
  expect(violation).toBeUndefined();
  return (text) =>
    story
      .filter((line) => line.includes(text))
      .map((line) => ({ seconds: parseFloat(line), node: line.trim().split(/ +/)[1] ?? '' }));
}

export const serves = 'has the virtual address';
