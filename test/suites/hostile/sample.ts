// A choice by chance that a seed repeats.
import { pick, type Random } from '../../harness/random.ts';

/** Returns `count` of them, each at most once. */
export function chosenFrom<T>(all: readonly T[], { count, random }: { count: number; random: Random }): readonly T[] {
  const left = [...all];
  const chosen: T[] = [];
  while (chosen.length < count && left.length > 0) {
    const one = pick(random, left);
    chosen.push(one);
    left.splice(left.indexOf(one), 1);
  }
  return chosen;
}
