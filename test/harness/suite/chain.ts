// A chain of tests: each begins where the one before has ended, so the first failure ends it.
import type { Case } from './case.ts';
import type { Entry } from './entry.ts';

export type Step<World> = Pick<Entry, 'name' | 'covers'> & Readonly<{ play: (world: World) => Promise<void> }>;

type Chain<World> = Pick<Entry, 'name' | 'level' | 'labels'> &
  Readonly<{ begin?: (world: World) => Promise<void>; steps: readonly Step<World>[] }>;

/** Returns a test for each step. The tests' names begin with that of the chain. */
export function casesOf<World>({ name: chain, level, labels, begin, steps }: Chain<World>): readonly Case<World>[] {
  let passed = 0;
  return steps.map(({ name, covers, play }, index) => ({
    name: `${chain}: ${name}`,
    level,
    labels,
    chain,
    covers,
    play: async (world) => {
      if (passed !== index) throw new Error('not played: a test before it has failed');
      if (index === 0) await begin?.(world);
      await play(world);
      passed++;
    },
  }));
}
