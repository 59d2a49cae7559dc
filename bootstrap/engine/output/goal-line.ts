// The line that a run prints for a goal, with its number. Pure.
import type { GoalState } from '../goal-loop.ts';

export type StepNumber = Readonly<{ n: number; of: number }>;

export type StepCounter = Readonly<{
  expect: (ids: readonly string[]) => void;
  /** Returns undefined for a goal that the plan did not have. */
  take: (id: string) => StepNumber | undefined;
}>;

/** The goals of the plan count, so the counter neither jumps nor starts again. */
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

/**
 * `step`: undefined for a goal that the plan did not have. `isPart`: the goal belongs to one that has its line already.
 */
export type GoalPlace = Readonly<{ step: StepNumber | undefined; isPart: boolean }>;

/** A title alone would read like a result. */
export const describeWork = (title: string): string => title.replace(/^(?:[\w.-]+: )?/, '$&ensure that ');

export function hasGoalLine({ step, isPart }: GoalPlace, state: GoalState, verbose: boolean): boolean {
  if (state === 'reached') return false;
  return verbose || step !== undefined || state === 'waits' || (state === 'started' && !isPart);
}

const endings: Readonly<Record<GoalState, string>> = {
  holds: ': holds already',
  started: '',
  reached: '',
  waits: ': needs --restart',
};

export function formatGoalLine(title: string, state: GoalState, step: StepNumber | undefined): string {
  return `${step === undefined ? '     ' : `[${step.n}/${step.of}]`} ${describeWork(title)}${endings[state]}`;
}
