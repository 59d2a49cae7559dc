// Plays the scenarios of a part on a testbed: region, bootstrap or releases.
import { onTestbed, type RegionCase } from '../suite/on-testbed.ts';
import { runSuite } from '../suite/suite.ts';
import { bothFamilies, ipv6Alone, namesOfAnyCase } from './bootstrap/addresses.ts';
import { bootstrapScenarios, inOneGo } from './bootstrap/cases.ts';
import { pausedScenarios } from './region/pause.ts';
import { quorumDevice } from './bootstrap/quorum.ts';
import { regionScenarios } from './region/cases.ts';
import { replacedNode } from './bootstrap/replacement.ts';
import { scheduledScenarios } from './region/schedule.ts';

const onRelease = (suite: string): readonly RegionCase[] =>
  [inOneGo, ...regionScenarios].map((one) => ({ ...one, suite, name: `${suite}: ${one.name}` }));

const parts: Readonly<Record<string, readonly RegionCase[]>> = {
  region: [...regionScenarios, ...pausedScenarios, ...scheduledScenarios],
  bootstrap: [
    ...bootstrapScenarios,
    ipv6Alone,
    bothFamilies,
    namesOfAnyCase,
    replacedNode,
    { ...quorumDevice, nodes: 3 },
  ],
  releases: [...onRelease('bullseye'), ...onRelease('trixie')],
};

const [part = '', ...argv] = process.argv.slice(2);
await runSuite({ cases: parts[part] ?? [], play: onTestbed() }, argv);
