// Runs the commands of the pages as they are printed.
import { gettingStarted } from '../../harness/docs/getting-started.ts';
import { onNewTestbeds } from '../../harness/suite/on-testbed.ts';
import { runSuite } from '../../harness/suite/suite.ts';

await runSuite({ cases: [gettingStarted], play: onNewTestbeds('docs') });
