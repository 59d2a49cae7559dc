// The longest gap that a client may see while the primary stays the primary.
import { parseArgs } from 'node:util';

/** A role that moves costs more than this, in seconds. */
const besideOtherSuites = 2;

/** Returns the limit in seconds: `goal` if the suite is played whole. The default run plays several suites at a time, which delay each other. */
export function limitSteadyGap(goal: number): number {
  const { values } = parseArgs({ strict: false, options: { level: { type: 'string' }, core: { type: 'boolean' } } });
  return values.level === 'default' || values.core === true ? besideOtherSuites : goal;
}
