// Faults that overlap with cfha's own work, on a synchronous region.
import { onTestbed } from '../../harness/suite/on-testbed.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { crashCases } from './crashes.ts';
import { deathCases, lostSuccessorCases } from './deaths.ts';
import { neighbourCases } from './neighbours.ts';
import { promiseCases } from './promise.ts';

await runSuite({
  cases: [...lostSuccessorCases, ...deathCases, ...promiseCases, ...neighbourCases, ...crashCases].map((one) => ({
    mode: 'sync' as const,
    ...one,
  })),
  labels: ['data-safety'],
  play: onTestbed({ name: 'interruptions', from: 'bootstrapped', ends: 'as it began' }),
});
