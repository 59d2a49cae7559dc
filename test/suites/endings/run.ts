// Plays the endings on a testbed.
import { endings } from '../../harness/endings/endings.ts';
import { caseOf, summary } from '../../harness/endings/play.ts';
import { onTestbed } from '../../harness/suite/on-testbed.ts';
import { runSuite } from '../../harness/suite/suite.ts';

await runSuite({
  cases: endings.map(caseOf),
  play: onTestbed({ parameters: { rejoin: 'rewind,clone' }, from: 'bootstrapped' }),
  summary,
});
