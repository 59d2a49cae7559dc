// Decides which jobs run beside each other. Suites on a testbed wait for their nodes most of the time, and others use
// the processors meanwhile.
import { slotCount } from '../../harness/testbed/host/claims.ts';
import type { Job } from './choice.ts';
import type { Part } from './parts.ts';

type Lane = 'testbed' | 'local' | 'idle';

/** How many parts of each lane run at a time. */
const widths: Readonly<Record<Lane, number>> = { testbed: slotCount, local: 1, idle: 2 };

const laneOf = ({ testbed, computes }: Part): Lane => (testbed ? 'testbed' : computes ? 'idle' : 'local');

/** A suite's name stands for its own testbeds or servers. */
export const placeOf = ({ name, testbed = 'own' }: Part): string => (testbed === 'own' ? name : testbed);

export function fitsBeside(part: Part, running: readonly Part[]): boolean {
  if ([part, ...running].some(({ alone }) => alone)) return running.length === 0;
  const lane = laneOf(part);
  const rivals = running.filter((other) => laneOf(other) === lane);
  const isCoreFree = lane === 'local' && running.every(({ testbed }) => testbed === undefined);
  return rivals.length < widths[lane] + Number(isCoreFree) && !rivals.map(placeOf).includes(placeOf(part));
}

/** Returns the jobs that can start now. No job overtakes one that waits to be alone. */
function listStarting(waiting: Iterable<Job>, running: readonly Job[]): readonly Job[] {
  const starting: Job[] = [];
  for (const job of waiting) {
    const others = [...running, ...starting].map(({ part }) => part);
    if (fitsBeside(job.part, others)) starting.push(job);
    else if (job.part.alone) break;
  }
  return starting;
}

export async function runInLanes(jobs: readonly Job[], run: (job: Job) => Promise<void>): Promise<void> {
  const waiting = new Set(jobs);
  const running = new Map<Job, Promise<void>>();
  while (waiting.size + running.size > 0) {
    for (const job of listStarting(waiting, [...running.keys()])) {
      const work = run(job).finally(() => running.delete(job));
      waiting.delete(job);
      running.set(job, work);
    }
    await Promise.race(running.values());
  }
}

/** Plays the lanes with the recorded seconds, and returns the duration. */
export function estimateSeconds(jobs: readonly Job[]): number {
  const waiting = new Set(jobs);
  const ends = new Map<Job, number>();
  let now = 0;
  while (waiting.size + ends.size > 0) {
    for (const job of listStarting(waiting, [...ends.keys()])) {
      waiting.delete(job);
      ends.set(job, now + job.cases.reduce((total, { last }) => total + (last?.seconds ?? 0), 0));
    }
    now = Math.min(...ends.values());
    for (const [job, end] of ends) if (end === now) ends.delete(job);
  }
  return now;
}
