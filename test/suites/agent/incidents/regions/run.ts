// Plays the reports of what broke other tools that need a region, and prints what happens.
import { onTestbed } from '../../../../harness/suite/on-testbed.ts';
import { runSuite } from '../../../../harness/suite/suite.ts';
import { readCases } from '../all-cases.ts';
import { regionTest, results } from '../play.ts';
import { tableText } from '../result.ts';

await runSuite({
  cases: (await readCases()).filter((report) => report.setup === 'testbed').map(regionTest),
  play: onTestbed({ from: 'bootstrapped' }),
  summary: () => tableText(results),
});
