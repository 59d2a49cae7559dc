// Plays partial outages: the known cases, and a campaign of seeded faults.
import { onTestbed } from '../../harness/suite/on-testbed.ts';
import { runSuite } from '../../harness/suite/suite.ts';

await runSuite({
  cases: [],
  play: onTestbed({ name: 'test-sync', mode: 'sync', from: 'bootstrapped' }),
});
