// Debian 11 and 13: from bare servers, and what a region survives.
import { inOneGo } from '../../harness/bootstrap/in-one-go.ts';
import { regionScenarios } from '../../harness/region/cases/survival.ts';
import { onTestbed, type RegionCase } from '../../harness/suite/on-testbed.ts';
import { runSuite } from '../../harness/suite/suite.ts';

const onRelease = (suite: string): readonly RegionCase[] =>
  [inOneGo, ...regionScenarios].map((one) => ({ ...one, suite, name: `${suite}: ${one.name}`, level: 'full' }));

await runSuite({ cases: [...onRelease('bullseye'), ...onRelease('trixie')], play: onTestbed() });
