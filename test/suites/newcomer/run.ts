// scripts/newcomer: a newcomer's first steps, on machines that have nothing installed.
import { onNewTestbeds } from '../../harness/suite/on-testbed.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { firstSteps } from './first-steps.ts';
import { readmeCommands } from './readme.ts';

await runSuite({
  cases: [...firstSteps, ...readmeCommands],
  flags: { whole: 'on each bare Debian, run scripts/test instead of scripts/test --fast: half an hour more' },
  play: onNewTestbeds('newcomer'),
});
