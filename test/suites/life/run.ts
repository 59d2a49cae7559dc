// Plays the life of a region: nodes come and go, readers, backups off site, a stop and an end.
import { onTestbed } from '../../harness/suite/on-testbed.ts';
import { runSuite } from '../../harness/suite/suite.ts';

await runSuite({
  cases: [],
  play: onTestbed({ name: 'test-sync', mode: 'sync' }),
});
