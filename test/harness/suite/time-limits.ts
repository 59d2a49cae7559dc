// Limits of time hold only on a quiet machine, so only `scripts/bench suites` judges them.

/** Returns the goal if the suite has the option `--timed`, and otherwise no limit. */
export const limitTime = (goal: number): number => (process.argv.includes('--timed') ? goal : Infinity);
