// Plays the drills of three nodes.
import { caseOf, summary } from '../../../harness/endings/play.ts';
import { onTestbed, type RegionCase } from '../../../harness/suite/on-testbed.ts';
import { runSuite } from '../../../harness/suite/suite.ts';
import { drillsOf } from './drills.ts';
import { givenUpCase } from './given-up.ts';

/** `maxLostRows`: asynchronous replication may lose the last acknowledged rows when the primary is lost. */
const drillsIn = (mode: 'async' | 'quorum', maxLostRows: number): readonly RegionCase[] =>
  drillsOf(maxLostRows).map((drill) => ({
    ...caseOf({ ...drill, name: `${mode}: ${drill.name}`, level: mode === 'quorum' ? drill.level : 'full' }),
    mode,
  }));

await runSuite({
  cases: [...drillsIn('async', 2), givenUpCase, ...drillsIn('quorum', 0)],
  play: onTestbed({ name: 'three', nodes: 3, from: 'bootstrapped' }),
  summary,
});
