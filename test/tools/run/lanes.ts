// Decides which parts run beside each other. Suites on a testbed wait for their nodes most of the time, and others use the processors
// meanwhile.
import type { Part } from './parts.ts';

type Lane = 'testbed' | 'local' | 'idle';

/** How many parts of each lane run at a time. The figures fit two cores. */
const widths: Readonly<Record<Lane, number>> = { testbed: 3, local: 1, idle: 2 };

const laneOf = ({ testbed, computes }: Part): Lane => (testbed ? 'testbed' : computes ? 'idle' : 'local');

/** `isWhole`: the suites play all their cases. */
export function fitsBeside(part: Part, running: readonly Part[], isWhole: boolean): boolean {
  if ([part, ...running].some((one) => needsHost(one, isWhole))) return running.length === 0;
  const lane = laneOf(part);
  const rivals = running.filter((other) => laneOf(other) === lane);
  const isTestbedTaken =
    lane === 'testbed' && rivals.some(({ testbed }) => testbed !== 'own' && testbed === part.testbed);
  const isCoreFree = lane === 'local' && running.every(({ testbed }) => testbed === undefined);
  return rivals.length < widths[lane] + Number(isCoreFree) && !isTestbedTaken;
}

const needsHost = ({ alone, timed }: Part, isWhole: boolean): boolean => alone === true || (isWhole && timed === true);

/** Starts each part as soon as it fits. Parts that need the host alone come last. */
export async function runInLanes(
  parts: readonly Part[],
  isWhole: boolean,
  run: (part: Part) => Promise<void>,
): Promise<void> {
  const waiting = new Set(parts.toSorted((a, b) => Number(needsHost(a, isWhole)) - Number(needsHost(b, isWhole))));
  const running = new Map<Part, Promise<void>>();
  while (waiting.size + running.size > 0) {
    for (const part of waiting) {
      if (!fitsBeside(part, [...running.keys()], isWhole)) continue;
      waiting.delete(part);
      running.set(
        part,
        run(part).finally(() => running.delete(part)),
      );
    }
    await Promise.race(running.values());
  }
}
