// cfha bootstrap on a testbed.
import { bothFamilies, ipv6Alone, namesOfAnyCase } from '../../harness/region/kinds/addresses.ts';
import { onTestbed, type RegionCase } from '../../harness/suite/on-testbed.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { bootstrapScenarios } from './cases/cases.ts';
import { changedDeviceRefused } from './cases/changed-device.ts';
import { changedQuorumHost } from './cases/quorum-host.ts';
import { quorumDevice } from './cases/quorum.ts';
import { replacedNode } from './cases/replacement.ts';

await runSuite<RegionCase>({
  cases: [
    ...bootstrapScenarios,
    changedDeviceRefused,
    ipv6Alone,
    bothFamilies,
    namesOfAnyCase,
    replacedNode,
    { ...quorumDevice, nodes: 3 },
    changedQuorumHost,
  ],
  play: onTestbed(),
});
