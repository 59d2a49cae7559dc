// The longest gap that a client may see while the primary stays the primary.

/** A role that moves costs more than this, in seconds. */
const besideOtherSuites = 2;

/** Returns the limit in seconds: `goal` if the suite is played whole. The default run plays two suites at a time, which delay each other. */
export function limitSteadyGap(goal: number): number {
  return process.argv.includes('--core') ? besideOtherSuites : goal;
}
