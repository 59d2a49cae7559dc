// Numbers the goals of a run for its reader. The goals of the plan count, so the counter neither jumps nor starts
// again. Pure.

export type StepNumber = Readonly<{ n: number; of: number }>;

export type StepCounter = Readonly<{
  expect: (ids: readonly string[]) => void;
  /** Returns undefined for a goal that the plan did not have. */
  take: (id: string) => StepNumber | undefined;
}>;

export function createStepCounter(): StepCounter {
  const open = new Set<string>();
  let n = 0;
  return {
    expect: (ids) => {
      for (const id of ids) open.add(id);
    },
    take: (id) => {
      if (!open.delete(id)) return undefined;
      n += 1;
      return { n, of: n + open.size };
    },
  };
}
