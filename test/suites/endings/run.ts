// Plays the endings on a testbed.
import { endings } from '../../harness/endings/endings.ts';
import { caseOf, summary } from '../../harness/endings/play.ts';
import { onTestbed } from '../../harness/suite/on-testbed.ts';
import { runSuite } from '../../harness/suite/suite.ts';

/** The endings of the gate need no automatic clone, so they load the region that other suites have saved. */
const mayClone = { rejoin: 'rewind,clone' };

await runSuite({
  cases: endings.map((ending) => ({ ...caseOf(ending), parameters: ending.level === 'full' ? mayClone : {} })),
  play: onTestbed({ from: 'bootstrapped' }),
  summary,
});
