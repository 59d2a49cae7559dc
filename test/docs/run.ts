// Runs the commands of the pages as they are printed.
import { onNewTestbeds } from '../suite/on-testbed.ts';
import { runSuite } from '../suite/suite.ts';
import { gettingStarted } from './getting-started.ts';

await runSuite({ cases: [gettingStarted], play: onNewTestbeds('docs') });
