// A chain of tests: each begins where the one before has ended, so the first failure ends it.
import type { Stage } from '../region/stage.ts';
import type { Level } from '../suite/entry.ts';
import type { RegionCase } from '../suite/on-testbed.ts';

export type Step = Readonly<{ name: string; covers?: readonly string[]; play: (stage: Stage) => Promise<void> }>;
type Chain = Readonly<{
  name: string;
  level: Level;
  begin: (stage: Stage) => Promise<void>;
  steps: readonly Step[];
}>;

/** Returns a test for each step. The tests' names begin with that of the chain. */
export function casesOf({ name: chain, level, begin, steps }: Chain): readonly RegionCase[] {
  let passed = 0;
  return steps.map(({ name, covers, play }, index) => ({
    name: `${chain}: ${name}`,
    level,
    chain,
    covers,
    play: async (stage) => {
      if (passed !== index) throw new Error('not played: a test before it has failed');
      if (index === 0) await begin(stage);
      await play(stage);
      passed++;
    },
  }));
}
